package cluster

import (
	"strconv"
	"strings"
)

// source is what a type of KEDA's triggers reads. The zero value is unknown.
type source int

const (
	queue      source = iota + 1
	monitoring        // a monitoring system, so that the query decides
	noWork
)

// scaler describes a type of KEDA's triggers.
type scaler struct {
	reads source
	// keys are those of the metadata that may hold the target, the first one that is set counts.
	keys string
	// fallback is the target without any of them, or 0 if KEDA requires one.
	fallback float64
}

// scalers has the types in the documentation of KEDA 2.21, other than cpu, memory and the external ones.
var scalers = map[string]scaler{
	"activemq":                {queue, "targetQueueSize", 10},
	"apache-kafka":            {queue, "lagThreshold", 10},
	"arangodb":                {queue, "queryValue threshold", 0},
	"artemis-queue":           {queue, "queueLength", 10},
	"aws-cloudwatch":          {monitoring, "targetMetricValue", 0},
	"aws-dynamodb":            {queue, "targetValue", 0},
	"aws-dynamodb-streams":    {queue, "shardCount", 2},
	"aws-kinesis-stream":      {queue, "shardCount", 2},
	"aws-sqs-queue":           {queue, "queueLength", 5},
	"azure-app-insights":      {monitoring, "targetValue", 0},
	"azure-blob":              {queue, "blobCount", 5},
	"azure-data-explorer":     {monitoring, "threshold", 0},
	"azure-eventhub":          {queue, "unprocessedEventThreshold", 64},
	"azure-log-analytics":     {monitoring, "threshold", 0},
	"azure-monitor":           {monitoring, "targetValue", 0},
	"azure-pipelines":         {queue, "targetPipelinesQueueLength", 1},
	"azure-queue":             {queue, "queueLength", 5},
	"azure-servicebus":        {queue, "messageCount", 5},
	"beanstalkd":              {queue, "value", 0},
	"cassandra":               {queue, "targetQueryValue", 0},
	"clickhouse":              {queue, "targetQueryValue", 0},
	"couchdb":                 {queue, "queryValue", 0},
	"cron":                    {noWork, "", 1},
	"datadog":                 {monitoring, "targetValue queryValue", 0},
	"dynatrace":               {monitoring, "threshold", 0},
	"elastic-forecast":        {noWork, "targetValue", 0},
	"elasticsearch":           {queue, "targetValue", 0},
	"etcd":                    {queue, "value", 0},
	"forgejo-runner":          {queue, "", 1},
	"gcp-cloudtasks":          {queue, "value", 100},
	"gcp-pubsub":              {queue, "value subscriptionSize", 10},
	"gcp-spanner":             {queue, "targetValue", 5},
	"gcp-stackdriver":         {monitoring, "targetValue", 5},
	"gcp-storage":             {queue, "targetObjectCount", 100},
	"github-runner":           {queue, "targetWorkflowQueueLength", 1},
	"graphite":                {monitoring, "threshold", 100},
	"huawei-cloudeye":         {monitoring, "targetMetricValue", 0},
	"ibmmq":                   {queue, "queueDepth", 20},
	"influxdb":                {monitoring, "thresholdValue", 0},
	"kafka":                   {queue, "lagThreshold", 10},
	"kubernetes-resource":     {0, "targetValue", 0},
	"kubernetes-workload":     {noWork, "value", 0},
	"liiklus":                 {queue, "lagThreshold", 10},
	"loki":                    {monitoring, "threshold", 0},
	"metrics-api":             {monitoring, "targetValue", 0},
	"mongodb":                 {queue, "queryValue", 0},
	"mssql":                   {queue, "targetValue", 0},
	"mysql":                   {queue, "queryValue", 0},
	"nats-jetstream":          {queue, "lagThreshold", 10},
	"new-relic":               {monitoring, "threshold", 0},
	"nsq":                     {queue, "depthThreshold", 10},
	"opensearch":              {queue, "targetValue", 0},
	"openstack-metric":        {monitoring, "threshold", 0},
	"openstack-swift":         {queue, "objectCount", 2},
	"postgresql":              {queue, "targetQueryValue", 0},
	"predictkube":             {noWork, "threshold", 0},
	"prometheus":              {monitoring, "threshold", 0},
	"pulsar":                  {queue, "msgBacklogThreshold", 10},
	"rabbitmq":                {queue, "value queueLength", 20},
	"redis":                   {queue, "listLength", 5},
	"redis-cluster":           {queue, "listLength", 5},
	"redis-cluster-streams":   {queue, streamKeys, 5},
	"redis-sentinel":          {queue, "listLength", 5},
	"redis-sentinel-streams":  {queue, streamKeys, 5},
	"redis-streams":           {queue, streamKeys, 5},
	"selenium-grid":           {queue, "", 1},
	"solace-direct-messaging": {0, "aggregatedClientTxMsgRateTarget aggregatedClientTxByteRateTarget aggregatedClientAverageTxMsgRateTarget aggregatedClientAverageTxByteRateTarget", 0},
	"solace-event-queue":      {queue, "messageCountTarget messageSpoolUsageTarget messageReceiveRateTarget", 0},
	"solarwinds":              {monitoring, "targetValue", 0},
	"solr":                    {queue, "targetQueryValue", 0},
	"splunk":                  {monitoring, "targetValue", 0},
	"splunk-observability":    {monitoring, "targetValue", 0},
	"stan":                    {queue, "lagThreshold", 10},
	"sumologic":               {monitoring, "threshold", 0},
	"temporal":                {queue, "targetQueueSize", 5},
}

const streamKeys = "lagCount pendingEntriesCount streamLength"

// targetOf returns the target of a trigger and its key in the metadata. The target is 0 if it is
// unknown, as for one that comes from an environment variable.
func targetOf(trigger map[string]any) (target float64, key string) {
	metadata := texts(trigger, "metadata")
	all, _ := trigger["metadata"].(map[string]any)
	s, known := scalers[texts(trigger)["type"]]
	switch {
	case !known: // an external scaler has keys of its own
		s.keys = "threshold value targetValue"
	case s.keys == streamKeys && metadata["consumerGroup"] == "" && metadata["streamLength"] != "":
		s.keys = "streamLength"
	}
	for key := range strings.FieldsSeq(s.keys) {
		if text := metadata[key]; all[key] != nil && all[key] != "" && text != "0" || metadata[key+"FromEnv"] != "" {
			target, _ = strconv.ParseFloat(text, 64)
			return target, key
		}
	}
	key, _, _ = strings.Cut(s.keys, " ")
	return s.fallback, key
}

package clusterstate

import (
	"github.com/self-scaling/self-scaling/controller/internal/eventcluster"
	"github.com/self-scaling/self-scaling/internal/event"
)

// ScalingEvents returns the cluster as ScalingEvents see it.
func (cl *Cluster) ScalingEvents() event.Cluster { return eventcluster.New(cl.source) }

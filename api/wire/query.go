package wire

import (
	"time"

	"github.com/self-scaling/self-scaling/schemas"
)

// NoNamespace stands for the namespace in a path if there is no cluster.
const NoNamespace = "-"

// ComponentName are the parameters of a path that names a component without its
// namespace. Only one namespace may have a component of that name.
type ComponentName struct {
	Service   string `path:"service" maxLength:"63"`
	Component string `path:"component" maxLength:"63"`
}

// ComponentPath are the parameters of a path that names a component.
type ComponentPath struct {
	Namespace string `path:"namespace" maxLength:"63" doc:"The namespace, or - without a cluster"`
	ComponentName
}

// ServicePath are the parameters of a path that names a service.
type ServicePath struct {
	Namespace string `path:"namespace" maxLength:"63" doc:"The namespace, or - without a cluster"`
	Service   string `path:"service" maxLength:"63"`
}

// Page are the parameters of a list that comes in pages.
type Page struct {
	Limit  int    `query:"limit" minimum:"1" maximum:"500" default:"100" doc:"The largest number of entries on a page"`
	Cursor string `query:"cursor" maxLength:"1024" doc:"The value of next on the page before"`
}

// Conditional are the headers of a conditional request.
type Conditional struct {
	IfNoneMatch string `header:"If-None-Match" doc:"The ETag of the caller's copy"`
}

// OfResource chooses a resource.
type OfResource struct {
	Resource schemas.Resource `query:"resource" enum:"cpu,memory,custom" default:"cpu"`
}

// Stretch chooses a stretch of time.
type Stretch struct {
	From  time.Time `query:"from" doc:"The start of the first interval. The default is one day before to"`
	To    time.Time `query:"to" doc:"The end of the last interval, at most 31 days after from. The default is now"`
	Alone bool      `query:"alone" doc:"Whether to add the replicas that the autoscaler alone would have had, and the floor of each minute"`
}

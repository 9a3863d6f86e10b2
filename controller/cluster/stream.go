package cluster

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// each calls visit for every object in a page of a list, while it reads the page. It
// therefore holds only one object in memory. Accept is the media type of the request,
// or "" for that of [Client.List]. It returns the continue token. The error is the API
// server's.
func each[T any, P interface {
	*T
	Unmarshal([]byte) error
}](ctx context.Context, c *Client, resource schema.GroupVersionResource, namespace string, opts metav1.ListOptions, accept string, visit func(P)) (string, error) {
	list, err := c.stream(ctx, resource, namespace, opts, accept, func(data []byte, protobuf bool) error {
		object := P(new(T))
		decode := object.Unmarshal
		if !protobuf {
			decode = func(data []byte) error { return json.Unmarshal(data, object) }
		}
		if err := decode(data); err != nil {
			return err
		}
		visit(object)
		return nil
	})
	return list.Continue, err
}

// Each calls visit for every object of a list, and holds only one of them in memory. If the list
// has to begin again, it visits objects twice.
func Each[T any, P interface {
	*T
	Unmarshal([]byte) error
}](ctx context.Context, c *Client, resource schema.GroupVersionResource, namespace, what string, visit func(P)) error {
	return pages(ctx, what, func() {}, func(ctx context.Context, opts metav1.ListOptions) (string, error) {
		return each(ctx, c, resource, namespace, opts, "", visit)
	})
}

// Objects reads a page of a list of any resource, object by object, and trims each
// object with [Trim]. It does not trim an autoscaler that self-scaling created,
// because that is written back. The error is the API server's.
func (c *Client) Objects(ctx context.Context, resource schema.GroupVersionResource, namespace string, opts metav1.ListOptions) (*unstructured.UnstructuredList, error) {
	return c.objects(ctx, resource, namespace, opts, func(*unstructured.Unstructured) {})
}

// SharedObjects is [Client.Objects] with [Share].
func (c *Client) SharedObjects(ctx context.Context, resource schema.GroupVersionResource, namespace string, opts metav1.ListOptions) (*unstructured.UnstructuredList, error) {
	return c.objects(ctx, resource, namespace, opts, Share)
}

func (c *Client) objects(ctx context.Context, resource schema.GroupVersionResource, namespace string, opts metav1.ListOptions, lighten func(*unstructured.Unstructured)) (*unstructured.UnstructuredList, error) {
	out := &unstructured.UnstructuredList{}
	list, err := c.stream(ctx, resource, namespace, opts, "application/json", func(data []byte, _ bool) error {
		o := unstructured.Unstructured{}
		if err := utiljson.Unmarshal(data, &o.Object); err != nil { // whole numbers are int64
			return err
		}
		if a := (&Autoscaler{resource, &o}); !a.Owned() {
			Trim(&o)
		}
		lighten(&o)
		out.Items = append(out.Items, o)
		return nil
	})
	if err != nil {
		return nil, err
	}
	out.SetAPIVersion(list.APIVersion)
	out.SetKind(list.Kind)
	out.SetResourceVersion(list.ResourceVersion)
	out.SetContinue(list.Continue)
	for i := range out.Items { // the API server omits it in the items of a list
		if o := &out.Items[i]; o.GetKind() == "" {
			o.SetAPIVersion(list.APIVersion)
			o.SetKind(strings.TrimSuffix(list.Kind, "List"))
		}
	}
	return out, nil
}

// labelScaledObject is a label of the autoscalers that KEDA creates.
const labelScaledObject = "scaledobject.keda.sh/name"

// Trim removes the annotations of an object that self-scaling does not read. They may be
// large. Its labels stay, because a selector may name any of them.
func Trim(o *unstructured.Unstructured) {
	annotations := o.GetAnnotations()
	maps.DeleteFunc(annotations, func(name, _ string) bool {
		return !strings.HasPrefix(name, "self-scaling.github.io/") && !strings.HasPrefix(name, promotedPrefix) && !strings.HasPrefix(name, "autoscaling.keda.sh/")
	})
	o.SetAnnotations(annotations)
}

// onlyMetadata is the media type of lists whose objects have only metadata.
const onlyMetadata = "application/vnd.kubernetes.protobuf;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"

// listHead has the fields of a list without its objects. Its type is unknown if the
// list is in protobuf.
type listHead struct {
	metav1.TypeMeta
	metav1.ListMeta
}

// stream calls visit with the encoding of every object in a page of a list. The
// encoding is valid only during the call.
func (c *Client) stream(ctx context.Context, resource schema.GroupVersionResource, namespace string, opts metav1.ListOptions, accept string, visit func(data []byte, protobuf bool) error) (listHead, error) {
	request := c.get(resource, namespace, opts)
	if accept != "" {
		request.SetHeader("Accept", accept)
	}
	answer, err := request.Stream(ctx)
	if err != nil {
		return listHead{}, err
	}
	defer answer.Close()
	list, err := readList(answer, visit)
	if err != nil {
		return listHead{}, fmt.Errorf("read the list: %w", err)
	}
	return list, nil
}

// protobufMagic is the start of every protobuf response of an API server.
const protobufMagic = "k8s\x00"

func readList(answer io.Reader, visit func(data []byte, protobuf bool) error) (listHead, error) {
	r := bufio.NewReaderSize(answer, 64<<10)
	if begin, _ := r.Peek(len(protobufMagic)); string(begin) != protobufMagic {
		return readJSON(r, func(data []byte) error { return visit(data, false) })
	}
	_, _ = r.Discard(len(protobufMagic))
	return readProtobuf(r, func(data []byte) error { return visit(data, true) })
}

func readJSON(r io.Reader, visit func([]byte) error) (list listHead, err error) {
	d := json.NewDecoder(r)
	if t, err := d.Token(); err != nil {
		return list, err
	} else if t != json.Delim('{') {
		return list, fmt.Errorf("it must be an object, but begins with %v", t)
	}
	for err == nil && d.More() {
		var name json.Token
		if name, err = d.Token(); err != nil {
			return list, err
		}
		switch name {
		case "kind":
			err = d.Decode(&list.Kind)
		case "apiVersion":
			err = d.Decode(&list.APIVersion)
		case "metadata":
			err = d.Decode(&list.ListMeta)
		case "items":
			err = readItems(d, visit)
		default:
			err = d.Decode(new(json.RawMessage))
		}
	}
	if err == nil {
		_, err = d.Token()
	}
	return list, err
}

func readItems(d *json.Decoder, visit func([]byte) error) error {
	if t, err := d.Token(); err != nil || t != json.Delim('[') {
		return err // null if there are none
	}
	var object json.RawMessage
	for d.More() {
		if err := d.Decode(&object); err != nil {
			return err
		}
		if err := visit(object); err != nil {
			return err
		}
	}
	_, err := d.Token()
	return err
}

// readProtobuf reads a [runtime.Unknown], whose second field is the list. The first
// field of every list is its metadata, and the second the objects.
func readProtobuf(r *bufio.Reader, visit func([]byte) error) (list listHead, err error) {
	var object bytes.Buffer
	whole := false
	err = fields(r, func(number uint64, value io.Reader) error {
		if number != 2 {
			return nil
		}
		whole = true
		return fields(bufio.NewReader(value), func(number uint64, value io.Reader) error {
			object.Reset()
			if _, err := object.ReadFrom(value); err != nil {
				return err
			}
			switch number {
			case 1:
				return list.ListMeta.Unmarshal(object.Bytes())
			case 2:
				return visit(object.Bytes())
			}
			return nil
		})
	})
	if err == nil && !whole {
		err = io.ErrUnexpectedEOF
	}
	return list, err
}

// fields calls visit for every field of a protobuf message. All fields must have a
// length.
func fields(r *bufio.Reader, visit func(number uint64, value io.Reader) error) error {
	for {
		tag, err := binary.ReadUvarint(r)
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if tag&7 != 2 {
			return fmt.Errorf("field %d must have a length, but has the wire type %d", tag>>3, tag&7)
		}
		length, err := binary.ReadUvarint(r)
		if err != nil {
			return io.ErrUnexpectedEOF
		}
		value := &io.LimitedReader{R: r, N: int64(length)}
		if err := visit(tag>>3, value); err != nil {
			return err
		}
		if _, err := io.Copy(io.Discard, value); err != nil {
			return err
		}
		if value.N != 0 {
			return io.ErrUnexpectedEOF
		}
	}
}

package jobs

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/self-scaling/self-scaling/schemas"
)

// FanOut writes the run-id and the list of shards, a JSON array, to the files from which an engine
// starts the next steps. Both files are optional.
func (e *Env) FanOut(shards []string, runFile, shardsFile string) error {
	if shards == nil {
		shards = []string{}
	}
	list, err := json.Marshal(shards)
	if err != nil {
		return schemas.WithCode(schemas.CodeInternal, err)
	}
	if err := tell("run-id", runFile, []byte(e.Run)); err != nil {
		return err
	}
	return tell("list of shards", shardsFile, append(list, '\n'))
}

// tell writes a file for the fan-out, completely or not at all. It does nothing if the
// path is empty.
func tell(what, path string, data []byte) error {
	if path == "" {
		return nil
	}
	f, err := os.CreateTemp(filepath.Dir(path), ".fanout-*")
	if err != nil {
		return schemas.Errorf(schemas.CodeUnavailable, "%s: %w", what, err)
	}
	defer os.Remove(f.Name()) // it no longer exists after a success
	_, err = f.Write(data)
	if closing := f.Close(); err == nil {
		err = closing
	}
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return schemas.Errorf(schemas.CodeUnavailable, "%s: %w", what, fmt.Errorf("write %s: %w", path, err))
	}
	return nil
}

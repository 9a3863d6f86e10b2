package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// servers returns a list of folders for the PATH: Prometheus 2 and VictoriaMetrics of this Debian,
// and Prometheus 3 and the newest VictoriaMetrics of Debian's unstable suite. That suite may come to
// need newer libraries than this machine has. It is then left out, with a message.
func (b toolbox) servers(ctx context.Context) (string, error) {
	first, err := b.prometheus(ctx)
	if err != nil {
		return "", err
	}
	second, err := b.unpack(ctx, "victoria-debian", "", "victoria-metrics")
	if err != nil {
		return "", err
	}
	dirs := []string{first, second}
	if newest, err := b.unpack(ctx, "debian-unstable", "sid", "prometheus", "victoria-metrics"); err != nil {
		fmt.Fprintln(os.Stderr, "Prometheus 3 and the newest VictoriaMetrics are NOT tested:", err)
	} else {
		dirs = append(dirs, newest)
	}
	return strings.Join(dirs, string(os.PathListSeparator)), nil
}

// unpack lays packages of Debian out in the cache instead of installing them, which would start
// their servers. It returns the folder of their programs. Without a suite, they are this machine's.
func (b toolbox) unpack(ctx context.Context, name, suite string, packages ...string) (string, error) {
	dir := filepath.Join(b.dir, name)
	programs := filepath.Join(dir, "usr", "bin")
	if _, err := os.Stat(dir); err == nil {
		return programs, nil
	}
	return programs, b.aside(func(tmp string) error {
		options, root := []string{"--quiet"}, filepath.Join(tmp, "root")
		if suite != "" { // with lists of its own, so that the machine's stay as they are
			sources := filepath.Join(tmp, "sources.list")
			line := "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian " + suite + " main\n"
			if err := errors.Join(os.WriteFile(sources, []byte(line), 0o644), os.MkdirAll(filepath.Join(tmp, "lists", "partial"), 0o755)); err != nil {
				return err
			}
			options = append(options, "-oDir::Etc::sourcelist="+sources, "-oDir::Etc::sourceparts=-", "-oDir::State::lists="+filepath.Join(tmp, "lists"), "-oDir::Cache="+tmp)
		}
		apt := func(verb string, args ...string) error {
			return run(ctx, command{dir: tmp}, "apt-get", slices.Concat(options, []string{verb}, args)...)
		}
		if apt("download", packages...) != nil {
			if err := errors.Join(apt("update"), apt("download", packages...)); err != nil {
				return err
			}
		}
		for _, p := range packages {
			archives, _ := filepath.Glob(filepath.Join(tmp, p+"_*.deb"))
			if len(archives) != 1 {
				return fmt.Errorf("apt-get download %s left %d archives in %s, want 1", p, len(archives), tmp)
			}
			if err := errors.Join(run(ctx, command{}, "dpkg-deb", "--extract", archives[0], root), run(ctx, command{}, filepath.Join(root, "usr", "bin", p), "--version")); err != nil {
				return err
			}
		}
		return os.Rename(root, dir)
	})
}

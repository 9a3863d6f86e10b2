package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// prebuilt is a package of conda-forge or Debian that has a tool. Its version may differ from the
// one that is built from the sources, because those distributions have only some versions.
type prebuilt struct {
	pkg     string // "": there is no such package
	version string
	program string // the file's name in the package
	suite   string // Debian's suite; "": the package is from conda-forge
}

func conda(pkg, version, program string) prebuilt {
	return prebuilt{pkg: pkg, version: version, program: program}
}

// debianEtcd is etcd 3.5. The 3.4 of conda-forge and of Debian 12 cannot report the progress of a
// watch, so an API server on it would answer lists in another way than that of a real cluster.
var debianEtcd = prebuilt{pkg: "etcd-server", version: "v3.5", program: "etcd", suite: "trixie"}

func (b toolbox) prebuiltPath(t tool) string {
	return filepath.Join(b.dir, t.name+"-"+t.prebuilt.version, t.name)
}

// install installs the prebuilt programs of these tools. A package that cannot be had stops no
// other: its tools are still missing afterwards, and are then built from their sources.
func (b toolbox) install(ctx context.Context, all []tool) {
	var packages []prebuilt
	tools := map[prebuilt][]tool{}
	for _, t := range all {
		p := t.prebuilt
		if p.pkg == "" {
			continue
		}
		p.program = "" // one package may have several
		if tools[p] == nil {
			packages = append(packages, p)
		}
		tools[p] = append(tools[p], t)
	}
	for _, p := range packages {
		b.log("installing the package %s %s", p.pkg, p.version)
		if err := b.installPackage(ctx, p, tools[p]); err != nil {
			b.log("the package %s cannot be used, so its programs are built from their sources: %v", p.pkg, err)
		}
	}
}

func (b toolbox) installPackage(ctx context.Context, p prebuilt, all []tool) error {
	return b.aside(func(tmp string) error {
		folder, err := p.download(ctx, tmp)
		if err != nil {
			return err
		}
		for _, t := range all {
			program := filepath.Join(folder, t.prebuilt.program)
			static, err := isStatic(program)
			if err != nil {
				return err
			}
			if t.inImage && !static {
				return fmt.Errorf("its %s needs libraries that an image does not have", t.prebuilt.program)
			}
			// A package of another suite may need newer libraries than this machine has.
			if p.suite != "" {
				if err := run(ctx, command{}, program, "--version"); err != nil {
					return err
				}
			}
			if err := keep(program, b.prebuiltPath(t)); err != nil {
				return err
			}
		}
		return nil
	})
}

// download lays the package out below a folder, and returns the folder of its programs.
func (p prebuilt) download(ctx context.Context, dir string) (string, error) {
	if p.suite != "" {
		root, err := extractDebian(ctx, dir, p.suite, p.pkg)
		return filepath.Join(root, "usr", "bin"), err
	}
	micromamba, err := exec.LookPath("micromamba")
	if err != nil {
		return "", err
	}
	prefix := filepath.Join(dir, "prefix")
	spec := p.pkg + "=" + strings.TrimPrefix(p.version, "v")
	err = run(ctx, command{}, micromamba, "create", "--yes", "--quiet", "--no-deps", "--prefix", prefix, "--channel", "conda-forge", spec)
	return filepath.Join(prefix, "bin"), err
}

// extractDebian lays packages of Debian out below a folder instead of installing them, which would
// start their servers. It returns the root of their files. Without a suite, they are this machine's.
func extractDebian(ctx context.Context, dir, suite string, packages ...string) (string, error) {
	options := []string{"--quiet"}
	if suite != "" { // with lists of its own, so that the machine's stay as they are
		sources, lists := filepath.Join(dir, "sources.list"), filepath.Join(dir, "lists")
		line := "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian " + suite + " main\n"
		if err := errors.Join(os.WriteFile(sources, []byte(line), 0o644), os.MkdirAll(filepath.Join(lists, "partial"), 0o755)); err != nil {
			return "", err
		}
		options = append(options, "-oDir::Etc::sourcelist="+sources, "-oDir::Etc::sourceparts=-", "-oDir::State::lists="+lists, "-oDir::Cache="+dir)
	}
	apt := func(verb string, args ...string) error {
		return run(ctx, command{dir: dir}, "apt-get", slices.Concat(options, []string{verb}, args)...)
	}
	if apt("download", packages...) != nil {
		if err := errors.Join(apt("update"), apt("download", packages...)); err != nil {
			return "", err
		}
	}
	root := filepath.Join(dir, "root")
	for _, p := range packages {
		archives, _ := filepath.Glob(filepath.Join(dir, p+"_*.deb"))
		if len(archives) != 1 {
			return "", fmt.Errorf("apt-get download %s left %d archives in %s, want 1", p, len(archives), dir)
		}
		if err := run(ctx, command{}, "dpkg-deb", "--extract", archives[0], root); err != nil {
			return "", err
		}
	}
	return root, nil
}

# What a release on GitHub consists of. `make snapshot` makes the same files in dist/, and
# publishes nothing. Images and the chart are in .github/workflows/release.yaml.
version: 2
project_name: selfscale

builds:
  - id: selfscale
    main: ./cmd/selfscale
    binary: selfscale
    env: [CGO_ENABLED=0]
    goos: [linux, darwin, windows]
    goarch: [amd64, arm64]
    flags: [-trimpath]
    ldflags: ["-s -w -X main.version=v{{ .Version }}"]
    mod_timestamp: "{{ .CommitTimestamp }}"

archives:
  - name_template: "selfscale_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    formats: [tar.gz]
    format_overrides:
      - goos: windows
        formats: [zip]
    files: [LICENSE, README.md, CHANGELOG.md]

checksum:
  name_template: checksums.txt

# The libraries in each program, with versions and checksums.
sboms:
  - artifacts: binary
    cmd: go
    env: ["GOFLAGS=-mod=mod"]
    args: [run, github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@v1.10.0, bin, -json, -output, $document, $artifact]
    documents: ["selfscale_{{ .Version }}_{{ .Os }}_{{ .Arch }}.cdx.json"]

snapshot:
  version_template: "{{ incpatch .Version }}-snapshot"

# CHANGELOG.md has the notes: the workflow passes the section of the version.
release:
  github: {owner: self-scaling, name: self-scaling}
  prerelease: auto

# brew install --cask self-scaling/tap/selfscale. Without TAP_TOKEN, the cask is only written to dist/.
homebrew_casks:
  - name: selfscale
    # GoReleaser accepts a token in no other form, and checks that only when it publishes.
    repository: {owner: self-scaling, name: homebrew-tap, token: "{{ .Env.TAP_TOKEN }}"}
    skip_upload: '{{ if not (envOrDefault "TAP_TOKEN" "") }}true{{ else }}auto{{ end }}'
    homepage: https://github.com/self-scaling/self-scaling
    description: Predictive autoscaling for Kubernetes
    binaries: [selfscale]
    custom_block: |
      binary "selfscale", target: "kubectl-selfscale"
      binary "selfscale", target: "kubectl_complete-selfscale"
    generate_completions_from_executable: {args: [completion], shells: [bash, zsh, fish]}
    hooks:
      post:
        # The program is not notarized, so macOS would refuse to start it.
        install: |
          if OS.mac?
            system_command "/usr/bin/xattr", args: ["-dr", "com.apple.quarantine", "#{staged_path}/selfscale"]
          end

# kubectl krew install selfscale. A release opens no pull request: the manifest goes to krew-index by hand.
krews:
  - name: selfscale
    skip_upload: true
    repository: {owner: self-scaling, name: krew-index}
    homepage: https://github.com/self-scaling/self-scaling
    short_description: Explain and control predictive autoscaling
    description: |
      Shows the floors that self-scaling sets under your HorizontalPodAutoscalers, explains them, and
      changes the settings of services. It needs an installation of self-scaling in the cluster.

# A workload for the tests: docker build test/load
ARG GO_IMAGE=docker.io/library/golang:1.26.8@sha256:6c2a5538f964f1c82f97ad14988bf05de100d922d159d0e398b54c7b0ca0c6c9

FROM ${GO_IMAGE} AS build
ARG VERSION=unknown
ENV CGO_ENABLED=0 GOFLAGS="-buildvcs=false -gcflags=all=-dwarf=false"
WORKDIR /src
COPY main.go work.go ./
RUN go build -trimpath -ldflags "-s -w -X main.version=${VERSION}" -o /out/bin/load main.go work.go

FROM scratch AS load
COPY --from=build /out/bin/load /bin/load
ENV PATH=/bin
USER 65532:65532
ENTRYPOINT ["load"]

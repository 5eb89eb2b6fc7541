FROM debian:bookworm-slim AS build
RUN apt-get update && apt-get install --yes --no-install-recommends golang-go golang-github-nats-io-go-nats-dev
WORKDIR /src
COPY *.go ./
RUN CGO_ENABLED=0 GO111MODULE=off GOPATH=/usr/share/gocode go build -o /go-telemetry

FROM scratch
COPY --from=build /go-telemetry /go-telemetry
# The owner of the files of `das cluster credential` in Compose.
USER 1000:1000
ENTRYPOINT ["/go-telemetry"]

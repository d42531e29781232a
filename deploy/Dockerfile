# ./daybook package && docker build -t daybook:VERSION -f deploy/Dockerfile dist/target/packages
FROM eclipse-temurin:25-jre-noble

# The health checks in compose.yaml need curl.
RUN apt-get update && apt-get install -y --no-install-recommends curl && rm -rf /var/lib/apt/lists/*

# The Helm chart and compose.yaml use the same user and group ids.
RUN groupadd --gid 10001 daybook && useradd --uid 10001 --gid 10001 --create-home --home-dir /var/lib/daybook daybook
ADD daybook-*.tar.gz /opt/
RUN ln -s /opt/daybook-*/bin/daybook /usr/local/bin/daybook && daybook --archive-classes

USER 10001:10001
WORKDIR /var/lib/daybook
VOLUME /var/lib/daybook
ENTRYPOINT ["daybook"]
CMD ["--help"]

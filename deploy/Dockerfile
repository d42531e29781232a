# ./daybook package && docker build -t daybook -f deploy/Dockerfile dist/target/packages
FROM eclipse-temurin:17-jre

# The Helm chart and compose.yaml use the same user id.
RUN useradd --system --uid 10001 --create-home --home-dir /var/lib/daybook daybook
ADD daybook-*.tar.gz /opt/
RUN ln -s /opt/daybook-*/bin/daybook /usr/local/bin/daybook && daybook --archive-classes

USER 10001
WORKDIR /var/lib/daybook
VOLUME /var/lib/daybook
ENTRYPOINT ["daybook"]
CMD ["--help"]

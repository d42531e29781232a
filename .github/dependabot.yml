# docs/internals/releasing.md lists the suites to run before merging an update of a library whose internals Daybook uses.
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      maven-plugins:
        patterns: ["*:*-plugin"]
    ignore:
      # Tests and benchmarks use particular releases of these peers.
      - dependency-name: org.apache.bookkeeper*
      - dependency-name: org.apache.distributedlog:*
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/*]
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]

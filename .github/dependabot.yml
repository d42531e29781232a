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
      # These versions need JDK 21 or Maven 3.9.
      - dependency-name: com.google.errorprone:error_prone_core
        versions: ["[2.43,)"]
      - dependency-name: org.codehaus.mojo:flatten-maven-plugin
        versions: ["[1.9,)"]
      - dependency-name: org.codehaus.mojo:license-maven-plugin
        versions: ["[2.9,)"]
      # Tests and benchmarks use particular releases of these peers.
      - dependency-name: org.apache.bookkeeper*
      - dependency-name: org.apache.distributedlog:*
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]

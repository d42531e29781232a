<configuration>
  <!-- Results go to standard output, so logs go to standard error. -->
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{0}: %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.zookeeper" level="ERROR" />
  <!-- Tells of every server that cannot be reached or resolved, with its stack; the command that wants it says so itself. -->
  <logger name="org.apache.zookeeper.client" level="OFF" />
  <!-- Quotes, in hexadecimal, what was sent in clear to a port with TLS: perhaps a token. -->
  <logger name="com.linecorp.armeria.server.HttpServerPipelineConfigurator" level="ERROR" />
  <!-- Quote whole requests, with tokens and records, to whoever wants to see everything. -->
  <logger name="com.linecorp.armeria.logging.traffic" level="INFO" />
  <logger name="io.grpc.netty" level="WARN" />
  <!-- The launcher sets daybook.deletions.level for servers. -->
  <logger name="io.daybook.deletions" level="${DAYBOOK_LOG_LEVEL:-${daybook.deletions.level:-WARN}}" />
  <root level="${DAYBOOK_LOG_LEVEL:-WARN}">
    <appender-ref ref="stderr" />
  </root>
</configuration>

<configuration>
  <!-- Results go to standard output, so logs go to standard error. -->
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{0}: %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.zookeeper" level="ERROR" />
  <!-- Logs a stack trace for every unreachable server. Commands report connection failures themselves. -->
  <logger name="org.apache.zookeeper.client" level="OFF" />
  <!-- Repeats the changes of the session, which Daybook logs itself. -->
  <logger name="org.apache.curator" level="ERROR" />
  <!-- Logs a hex dump of plaintext sent to a TLS port, which may contain a token. -->
  <logger name="com.linecorp.armeria.server.HttpServerPipelineConfigurator" level="ERROR" />
  <!-- At DEBUG, these log whole requests, including tokens and records. -->
  <logger name="com.linecorp.armeria.logging.traffic" level="INFO" />
  <logger name="io.grpc.netty" level="WARN" />
  <!-- The launcher sets daybook.deletions.level for servers. -->
  <logger name="io.daybook.deletions" level="${DAYBOOK_LOG_LEVEL:-${daybook.deletions.level:-WARN}}" />
  <root level="${DAYBOOK_LOG_LEVEL:-WARN}">
    <appender-ref ref="stderr" />
  </root>
</configuration>

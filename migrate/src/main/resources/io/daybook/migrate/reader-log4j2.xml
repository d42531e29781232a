<?xml version="1.0" encoding="UTF-8"?>
<!-- The logging of the reader process. At INFO, DistributedLog logs zkAclId, which is a password. -->
<Configuration>
  <Appenders>
    <Console name="errors" target="SYSTEM_ERR">
      <PatternLayout pattern="%level %c{1}: %m%n"/>
    </Console>
  </Appenders>
  <Loggers>
    <Root level="WARN">
      <AppenderRef ref="errors"/>
    </Root>
  </Loggers>
</Configuration>

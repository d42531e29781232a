<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.daybook</groupId>
    <artifactId>daybook-proxy-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>daybook-proxy</artifactId>
  <name>Daybook proxy</name>
  <description>The proxy server together with its Java client. This module has their contract tests.</description>

  <properties>
    <tests.processes>2</tests.processes><!-- each JVM has to load and start a whole cluster -->
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-proxy-server</artifactId>
    </dependency>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-proxy-client-unshaded</artifactId>
    </dependency>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-bookie</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-sim</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-namespace</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit6</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-pkitesting</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-sim</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-proxy-server</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>

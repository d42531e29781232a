<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.daybook</groupId>
    <artifactId>daybook-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>daybook-proxy-parent</artifactId>
  <packaging>pom</packaging>
  <name>Daybook proxy modules</name>
  <description>The proxy's protocol, client, server and Kafka port</description>

  <modules>
    <module>protocol</module>
    <module>client</module>
    <module>server</module>
    <module>kafka</module>
    <module>all</module>
  </modules>
</project>

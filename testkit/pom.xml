<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.daybook</groupId>
    <artifactId>daybook-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>daybook-testkit</artifactId>
  <name>Daybook test kit</name>
  <description>A cluster for JUnit tests of programs that use Daybook</description>

  <properties>
    <tests.processes>1</tests.processes><!-- too few tests to benefit from more JVMs -->
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-namespace</artifactId>
    </dependency>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-bookie</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>provided</scope><!-- the application chooses JUnit 5 or 6 -->
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>

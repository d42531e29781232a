<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.daybook</groupId>
    <artifactId>daybook-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>daybook-micro-benchmarks</artifactId>
  <name>Daybook microbenchmarks</name>
  <description>JMH benchmarks of the hot paths</description>

  <properties>
    <!-- Not a library, so it is not published -->
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.source.skip>true</maven.source.skip>
    <tests.processes>1</tests.processes>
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
      <groupId>io.daybook</groupId>
      <artifactId>daybook-proxy-kafka</artifactId>
    </dependency>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-proxy-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-benchmarks</artifactId>
    </dependency>
    <dependency>
      <groupId>org.openjdk.jmh</groupId>
      <artifactId>jmh-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-sim</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path>
              <groupId>org.openjdk.jmh</groupId>
              <artifactId>jmh-generator-annprocess</artifactId>
              <version>${jmh.version}</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Copies the jars that `daybook bench micro` needs into one directory -->
      <id>micro</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <id>micro</id>
                <goals>
                  <goal>copy-dependencies</goal>
                </goals>
                <phase>package</phase>
                <configuration>
                  <includeScope>runtime</includeScope>
                  <outputDirectory>${project.build.directory}/micro-lib</outputDirectory>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

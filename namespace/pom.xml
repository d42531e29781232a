<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.daybook</groupId>
    <artifactId>daybook-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>daybook-namespace</artifactId>
  <name>Daybook namespace</name>
  <description>The direct stream client: stream names, metadata, ownership, cursors and retention</description>

  <dependencies>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-ledger-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-stream-api</artifactId>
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
      <artifactId>daybook-ledger-core</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-bookie</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.reactivestreams</groupId>
      <artifactId>reactive-streams-tck-flow</artifactId>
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
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The class path that applications inherit, for ClientClassPathTest -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>client-class-path</id>
            <goals>
              <goal>build-classpath</goal>
            </goals>
            <phase>process-test-resources</phase>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputFile>${project.build.testOutputDirectory}/client-class-path.txt</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>tests</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <excludes>
                <exclude>client-class-path.txt</exclude><!-- its paths would make the jar differ between builds -->
              </excludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.daybook</groupId>
    <artifactId>daybook-shaded-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>daybook-proxy-client</artifactId>
  <name>Daybook proxy client</name>
  <description>The client for daybook:// addresses, with its own gRPC, Netty and Protocol Buffers</description>

  <dependencies>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-proxy-client-unshaded</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.daybook</groupId>
      <artifactId>daybook-micrometer</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <!-- These three call native code by class name, so they cannot be relocated -->
    <dependency>
      <groupId>at.yawk.lz4</groupId>
      <artifactId>lz4-java</artifactId>
    </dependency>
    <dependency>
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
    </dependency>
    <dependency>
      <groupId>org.xerial.snappy</groupId>
      <artifactId>snappy-java</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <configuration>
          <artifactSet>
            <includes>
              <include>io.daybook:*</include>
              <include>io.grpc:*</include>
              <include>io.netty:*</include>
              <include>io.perfmark:*</include>
              <include>com.google.protobuf:protobuf-java</include>
              <include>com.google.guava:*</include>
              <include>com.google.code.gson:*</include>
            </includes>
            <excludes>
              <exclude>io.netty:*epoll*</exclude>
            </excludes>
          </artifactSet>
          <filters combine.children="append">
            <filter>
              <artifact>io.daybook:daybook-ledger-core</artifact>
              <includes>
                <include>io/daybook/ledger/DigestType*</include>
                <include>io/daybook/ledger/Replication*</include>
                <include>io/daybook/ledger/StreamEpochs*</include>
              </includes>
            </filter>
            <filter>
              <artifact>io.daybook:daybook-base</artifact>
              <excludes>
                <exclude>io/daybook/base/cache/**</exclude>
                <exclude>io/daybook/base/seam/Conn*</exclude>
                <exclude>io/daybook/base/seam/Disk*</exclude>
                <exclude>io/daybook/base/seam/Transport*</exclude>
              </excludes>
            </filter>
            <filter>
              <artifact>io.daybook:daybook-stream-api</artifact>
              <includes>
                <include>io/daybook/stream/*</include>
                <include>io/daybook/stream/memory/**</include>
                <include>io/daybook/stream/record/**</include>
              </includes>
            </filter>
            <filter>
              <artifact>io.daybook:daybook-namespace</artifact>
              <includes>
                <include>io/daybook/namespace/*</include>
                <include>io/daybook/replica/*</include>
                <include>io/daybook/namespace/access/Identity*</include>
              </includes>
            </filter>
          </filters>
          <!-- Daybook's internal classes that use a shaded library move too. The remaining classes are interchangeable with
               those of the other Daybook artifacts, so this jar works beside any of them. -->
          <relocations combine.children="append">
            <relocation>
              <pattern>io.daybook.base.net.</pattern>
              <shadedPattern>io.daybook.shaded.base.net.</shadedPattern>
            </relocation>
            <relocation>
              <pattern>io.daybook.base.tls.</pattern>
              <shadedPattern>io.daybook.shaded.base.tls.</shadedPattern>
              <excludes>
                <exclude>io.daybook.base.tls.TlsConfig*</exclude>
                <exclude>io.daybook.base.tls.TlsException</exclude>
              </excludes>
            </relocation>
            <relocation>
              <pattern>io.daybook.stream.record.</pattern>
              <shadedPattern>io.daybook.shaded.stream.record.</shadedPattern>
            </relocation>
            <relocation>
              <pattern>io.daybook.proxy.proto.</pattern>
              <shadedPattern>io.daybook.shaded.proxy.proto.</shadedPattern>
            </relocation>
            <relocation>
              <pattern>io.daybook.proxy.wire.</pattern>
              <shadedPattern>io.daybook.shaded.proxy.wire.</shadedPattern>
            </relocation>
          </relocations>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.daybook</groupId>
    <artifactId>daybook-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>daybook-shaded-parent</artifactId>
  <packaging>pom</packaging>
  <name>Daybook shaded artifacts</name>
  <description>Artifacts that include their libraries under io.daybook.shaded, so that they cannot clash with an application's</description>

  <modules>
    <module>namespace</module>
    <module>proxy-client</module>
    <module>testkit</module>
    <module>tests</module>
  </modules>

  <!-- Each module declares what it includes as an optional dependency, which applications do not inherit. -->
  <build>
    <resources>
      <resource>
        <directory>${project.basedir}/../notices</directory>
        <targetPath>META-INF/daybook</targetPath>
      </resource>
      <resource>
        <directory>${project.basedir}/../..</directory>
        <targetPath>META-INF/daybook</targetPath>
        <includes>
          <include>LICENSE</include>
        </includes>
      </resource>
    </resources>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <configuration>
            <!-- Otherwise an incremental build would shade the previous shaded jar, with its outdated classes -->
            <forceCreation>true</forceCreation>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-shade-plugin</artifactId>
          <version>${shade.plugin.version}</version>
          <configuration>
            <createDependencyReducedPom>false</createDependencyReducedPom>
            <relocations>
              <relocation>
                <pattern>io.netty.</pattern>
                <shadedPattern>io.daybook.shaded.io.netty.</shadedPattern>
              </relocation>
              <relocation>
                <pattern>io.grpc.</pattern>
                <shadedPattern>io.daybook.shaded.io.grpc.</shadedPattern>
              </relocation>
              <relocation>
                <pattern>io.perfmark.</pattern>
                <shadedPattern>io.daybook.shaded.io.perfmark.</shadedPattern>
              </relocation>
              <relocation>
                <pattern>com.google.protobuf.</pattern>
                <shadedPattern>io.daybook.shaded.com.google.protobuf.</shadedPattern>
              </relocation>
              <relocation>
                <pattern>com.google.common.</pattern>
                <shadedPattern>io.daybook.shaded.com.google.common.</shadedPattern>
              </relocation>
              <relocation>
                <pattern>com.google.gson.</pattern>
                <shadedPattern>io.daybook.shaded.com.google.gson.</shadedPattern>
              </relocation>
              <relocation>
                <pattern>com.google.thirdparty.</pattern>
                <shadedPattern>io.daybook.shaded.com.google.thirdparty.</shadedPattern>
              </relocation>
              <relocation>
                <pattern>org.apache.zookeeper.</pattern>
                <shadedPattern>io.daybook.shaded.org.apache.zookeeper.</shadedPattern>
              </relocation>
              <relocation>
                <pattern>org.apache.jute.</pattern>
                <shadedPattern>io.daybook.shaded.org.apache.jute.</shadedPattern>
              </relocation>
              <relocation><!-- Netty derives the name of its native library from its package -->
                <pattern>META-INF/native/libnetty</pattern>
                <shadedPattern>META-INF/native/libio_daybook_shaded_netty</shadedPattern>
                <rawString>true</rawString>
              </relocation>
            </relocations>
            <filters>
              <filter>
                <artifact>*:*</artifact>
                <excludes>
                  <exclude>module-info.class</exclude>
                  <exclude>META-INF/versions/*/module-info.class</exclude>
                  <exclude>META-INF/MANIFEST.MF</exclude>
                  <exclude>META-INF/INDEX.LIST</exclude>
                  <exclude>META-INF/LICENSE*</exclude>
                  <exclude>META-INF/io.netty.versions.properties</exclude>
                  <exclude>META-INF/maven/**</exclude>
                  <exclude>META-INF/native-image/**</exclude>
                  <exclude>META-INF/proguard/**</exclude>
                  <exclude>META-INF/services/reactor.*</exclude>
                  <exclude>**/*.proto</exclude>
                </excludes>
              </filter>
            </filters>
            <transformers>
              <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
              <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheNoticeResourceTransformer">
                <addHeader>false</addHeader>
              </transformer>
            </transformers>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>shade</goal>
              </goals>
              <phase>package</phase>
            </execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>

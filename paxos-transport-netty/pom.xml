<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.multipaxos</groupId>
    <artifactId>paxos-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>paxos-transport-netty</artifactId>
  <name>Multipaxos :: Transport :: Netty</name>
  <description>TCP between Multipaxos nodes, and the client for processes that are no members</description>

  <properties>
    <test.reads>--add-reads dev.multipaxos.transport.netty=ch.qos.logback.classic,ch.qos.logback.core
      --add-exports dev.multipaxos/dev.multipaxos.runtime.base.config=dev.multipaxos.transport.netty
      --add-exports dev.multipaxos/dev.multipaxos.runtime.state.execution=dev.multipaxos.transport.netty
      --add-exports dev.multipaxos/dev.multipaxos.runtime.group=dev.multipaxos.transport.netty
      --add-exports dev.multipaxos/dev.multipaxos.runtime.host=dev.multipaxos.transport.netty
      --add-exports dev.multipaxos/dev.multipaxos.runtime.host.catalog=dev.multipaxos.transport.netty
      --add-exports dev.multipaxos/dev.multipaxos.runtime.host.journal=dev.multipaxos.transport.netty
      --add-exports dev.multipaxos/dev.multipaxos.runtime.host.workers=dev.multipaxos.transport.netty
      --add-exports dev.multipaxos/dev.multipaxos.runtime.base.loop=dev.multipaxos.transport.netty
      --add-exports dev.multipaxos/dev.multipaxos.runtime.node=dev.multipaxos.transport.netty</test.reads>
    <!-- The JDK's cryptography is slow without the optimizing compiler. The thresholds limit that compiler to the hottest code. -->
    <test.jvm>${test.optimized} -XX:Tier4InvocationThreshold=50000 -XX:Tier4MinInvocationThreshold=10000 -XX:Tier4CompileThreshold=100000</test.jvm>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-buffer</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-common</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport</artifactId>
    </dependency>
    <dependency>
      <!-- Also brings in the codec artifact, which has a different name in Netty 4.1. -->
      <groupId>io.netty</groupId>
      <artifactId>netty-handler</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-classes-epoll</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <classifier>linux-x86_64</classifier>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <classifier>linux-aarch_64</classifier>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- Many applications have it on the class path, and Netty would then prefer it to the JDK's TLS. -->
      <groupId>io.netty</groupId>
      <artifactId>netty-tcnative-boringssl-static</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Some tests run a node without threads, from packages that are not exported to this module. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-testCompile</id>
            <configuration>
              <useModulePath>false</useModulePath>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <netty.version>${netty.version}</netty.version>
          </systemPropertyVariables>
        </configuration>
        <executions>
          <execution>
            <id>oldest-libraries</id>
            <phase>${test.oldest.phase}</phase>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

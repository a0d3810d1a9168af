<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!-- An application that is bound to old libraries. bin/check-shaded runs a copy of it. -->
  <groupId>com.example</groupId>
  <artifactId>shaded-consumer</artifactId>
  <version>0.1.0-SNAPSHOT</version>

  <dependencies>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-shaded</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-codecs</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
      <version>3.25.5</version>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-handler</artifactId>
      <version>4.1.130.Final</version>
    </dependency>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-settings</artifactId>
      <version>${project.version}</version>
      <exclusions>
        <exclusion>
          <groupId>dev.multipaxos</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>
</project>

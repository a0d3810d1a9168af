<?xml version="1.0" encoding="UTF-8"?>
<!-- Times the library's other features, each beside a reference, with the harness of ../sql. -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>peerbench</groupId>
    <artifactId>peerbench-parent</artifactId>
    <version>1</version>
    <relativePath>../peers/pom.xml</relativePath>
  </parent>
  <artifactId>peerbench-features</artifactId>

  <dependencies>
    <dependency>
      <groupId>peerbench</groupId>
      <artifactId>peerbench-ranges</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-codecs</artifactId>
      <version>0.1.0-SNAPSHOT</version>
    </dependency>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-rocksdb</artifactId>
      <version>0.1.0-SNAPSHOT</version>
    </dependency>
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <version>3.3.1</version>
    </dependency>
  </dependencies>
</project>

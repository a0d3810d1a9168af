<?xml version="1.0" encoding="UTF-8"?>
<!-- Transfers a second in transactional maps, with the harness of ../sql. -->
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
  <artifactId>peerbench-ranges</artifactId>

  <dependencies>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-ranges</artifactId>
      <version>0.1.0-SNAPSHOT</version>
    </dependency>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-rocksdb</artifactId>
      <version>0.1.0-SNAPSHOT</version>
    </dependency>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-storage</artifactId>
      <version>0.1.0-SNAPSHOT</version>
    </dependency>
    <dependency>
      <groupId>peerbench</groupId>
      <artifactId>peerbench-sql</artifactId>
      <version>${project.version}</version>
    </dependency>
    <!-- Only etcd's stubs, over gRPC's shaded Netty: jetcd's own client needs another Netty than we do. -->
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-grpc</artifactId>
      <version>${jetcd.version}</version>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty-shaded</artifactId>
      <version>${grpc.version}</version>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf</artifactId>
      <version>${grpc.version}</version>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
      <version>${grpc.version}</version>
    </dependency>
  </dependencies>

  <properties>
    <!-- The modules of gRPC need equal versions, and grpc-protobuf and grpc-stub do not resolve in 1.87.0. -->
    <grpc.version>1.86.0</grpc.version>
  </properties>
</project>

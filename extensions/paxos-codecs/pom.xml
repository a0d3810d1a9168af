<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.multipaxos</groupId>
    <artifactId>paxos-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>paxos-codecs</artifactId>
  <name>Multipaxos :: Codecs</name>
  <description>Codecs for JSON and Protocol Buffers</description>

  <properties>
    <!-- Spring Boot 3.5 selects this version, which is older than Jackson asks for. See FormatIntrospector. -->
    <jackson.annotations.oldest.version>2.21</jackson.annotations.oldest.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-core</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Jackson2CheckTest needs commands that were written for Jackson 2. -->
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <version>${jackson2.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>com.fasterxml.jackson.core</groupId>
          <artifactId>jackson-annotations</artifactId>
        </exclusion>
      </exclusions>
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
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <protoc>${protoc.version}</protoc>
        </configuration>
        <executions>
          <execution>
            <id>test-messages</id>
            <goals>
              <goal>generate-test</goal>
            </goals>
          </execution>
          <execution>
            <id>lite-test-messages</id>
            <goals>
              <goal>generate-test</goal>
            </goals>
            <configuration>
              <liteOnly>true</liteOnly>
              <sourceDirectories>
                <sourceDirectory>src/test/lite-proto</sourceDirectory>
              </sourceDirectories>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The tests run on the class path, because this module does not require their dependencies. -->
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
          <useModulePath>false</useModulePath>
        </configuration>
        <executions>
          <execution>
            <id>oldest-libraries</id>
            <phase>${test.oldest.phase}</phase>
            <configuration>
              <systemPropertyVariables>
                <jackson.version>${jackson.oldest.version}</jackson.version>
              </systemPropertyVariables>
              <classpathDependencyExcludes combine.self="override">
                <exclude>tools.jackson.core:*</exclude>
                <exclude>com.fasterxml.jackson.core:jackson-annotations</exclude>
              </classpathDependencyExcludes>
              <additionalClasspathDependencies combine.self="override">
                <dependency>
                  <groupId>tools.jackson.core</groupId>
                  <artifactId>jackson-databind</artifactId>
                  <version>${jackson.oldest.version}</version>
                </dependency>
              </additionalClasspathDependencies>
            </configuration>
          </execution>
          <execution>
            <!-- Runs the declared Jackson with the annotations of Spring Boot 3.5. -->
            <id>oldest-annotations</id>
            <phase>${test.oldest.phase}</phase>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <reportsDirectory>${project.build.directory}/surefire-reports-oldest-annotations</reportsDirectory>
              <systemPropertyVariables>
                <jackson.annotations.version>${jackson.annotations.oldest.version}</jackson.annotations.version>
              </systemPropertyVariables>
              <classpathDependencyExcludes>
                <exclude>com.fasterxml.jackson.core:jackson-annotations</exclude>
              </classpathDependencyExcludes>
              <additionalClasspathDependencies>
                <dependency>
                  <groupId>com.fasterxml.jackson.core</groupId>
                  <artifactId>jackson-annotations</artifactId>
                  <version>${jackson.annotations.oldest.version}</version>
                </dependency>
              </additionalClasspathDependencies>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

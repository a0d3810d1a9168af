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

  <artifactId>paxos-verification</artifactId>
  <name>Multipaxos :: Verification</name>
  <description>The model checker, the planted bugs, and the library's tests of whole clusters; not published</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-core</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-test-fixtures</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.multipaxos</groupId>
      <artifactId>paxos-ranges</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <id>default-test</id>
            <configuration>
              <!-- Most of these tests wait for elections and timeouts, so four classes run at a time. -->
              <properties>
                <configurationParameters>
                  junit.jupiter.execution.parallel.enabled = true
                  junit.jupiter.execution.parallel.mode.classes.default = concurrent
                  junit.jupiter.execution.parallel.config.strategy = fixed
                  junit.jupiter.execution.parallel.config.fixed.parallelism = 4
                  junit.jupiter.execution.parallel.config.fixed.max-pool-size = 4
                  junit.jupiter.extensions.autodetection.enabled = ${maven.test.redirectTestOutputToFile}
                </configurationParameters>
              </properties>
            </configuration>
          </execution>
          <execution>
            <!-- Runs in one JVM, which uses all processors. Each bug has its own classes, which run too briefly for the optimizing compiler. -->
            <id>planted-bugs</id>
            <phase>${test.separate.phase}</phase>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <!-- The other executions verify the bytecode, which this one would verify again for each bug. -->
              <argLine>@{argLine} ${test.heap} -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=256m ${test.priorities} -XX:JavaPriority1_To_OSPriority=10 -Dlogback.configurationFile=planted-bugs-logback.xml</argLine>
              <groups>planted &amp; (${test.tags})</groups>
            </configuration>
          </execution>
          <execution>
            <!-- The tests of complete nodes over TCP -->
            <id>oldest-libraries</id>
            <phase>${test.oldest.phase}</phase>
            <configuration>
              <groups>oldest-libraries</groups>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

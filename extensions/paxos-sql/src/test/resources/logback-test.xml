<configuration>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{20} - %msg%n</pattern>
    </encoder>
  </appender>
  <!-- a test has a node stop -->
  <logger name="dev.multipaxos.runtime.group.NodeRuntime" level="OFF"/>
  <root level="WARN">
    <appender-ref ref="STDOUT"/>
  </root>
</configuration>

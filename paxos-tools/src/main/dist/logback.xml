<!-- The log of paxos sql, which can run a member. The other commands turn logging off. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{24} - %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="dev.multipaxos" level="${kv.log:-ERROR}"/>
  <root level="ERROR">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>

<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{24} - %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="dev.multipaxos" level="${kv.log:-WARN}"/>
  <!-- the tests kill servers and cut them off: that clients notice is no news -->
  <logger name="dev.multipaxos.transport.netty.client.routing.MemberLocator" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>

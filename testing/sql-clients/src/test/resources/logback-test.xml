<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <!-- A member process uses its standard output to report its role. -->
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{20} - %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Hibernate logs the constraint violations that the tests provoke. -->
  <logger name="org.hibernate.engine.jdbc" level="OFF"/>
  <root level="${log.level:-WARN}">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>

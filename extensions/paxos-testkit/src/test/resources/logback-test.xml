<configuration>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{20} %msg%n</pattern>
    </encoder>
  </appender>
  <!-- these tests stop nodes on purpose -->
  <logger name="dev.multipaxos.runtime.host.HostLoop" level="OFF"/>
  <logger name="dev.multipaxos.runtime.host.HostedGroup" level="OFF"/>
  <!-- frames that come before their sender is known are dropped, which the simulator brings about all the time -->
  <logger name="dev.multipaxos.runtime.group.PeerMessageDispatcher" level="ERROR"/>
  <!-- and its disks fail and its clocks jump on purpose -->
  <logger name="dev.multipaxos.runtime.state.clock.LogClock" level="OFF"/>
  <logger name="dev.multipaxos.storage.directory.SegmentPreallocator" level="OFF"/>
  <!-- calls of the ranges' upkeep are lost on purpose -->
  <logger name="dev.multipaxos.ranges.upkeep.RetriedTask" level="OFF"/>
  <root level="WARN">
    <appender-ref ref="STDOUT"/>
  </root>
</configuration>

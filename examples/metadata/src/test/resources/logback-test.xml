<configuration>
  <!-- The simulator injects faults that the nodes would log. -->
  <root level="OFF"/>
</configuration>

<configuration>
  <!-- storage failures are what it looks for: it reports them itself -->
  <root level="OFF"/>
</configuration>

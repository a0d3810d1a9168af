<?xml version="1.0" encoding="UTF-8"?>
<!-- The download archive: the paxos command, its jar, and the shell completion script. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 https://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>download</id>
  <formats>
    <format>tar.gz</format>
    <format>zip</format>
  </formats>
  <baseDirectory>paxos-${project.version}</baseDirectory>
  <files>
    <file>
      <source>src/main/dist/bin/paxos</source>
      <outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode>
    </file>
    <file>
      <source>${project.build.directory}/paxos.jar</source>
      <outputDirectory>lib</outputDirectory>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>src/main/dist/lib/class-archive.sh</source>
      <outputDirectory>lib</outputDirectory>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>${project.build.directory}/completion</source>
      <outputDirectory>completion</outputDirectory>
      <destName>paxos.sh</destName>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>src/main/dist/THIRD-PARTY.txt</source>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>../LICENSE</source>
      <fileMode>0644</fileMode>
    </file>
    <file>
      <source>../NOTICE</source>
      <fileMode>0644</fileMode>
    </file>
  </files>
</assembly>

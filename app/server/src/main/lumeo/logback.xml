<!--
  What is said on standard error: a line of JSON for each record, warnings and worse from libraries,
  everything that Lumeo says from info up. 'lumeo up' writes them to lumeo.log in its directory, and only
  warnings and errors here, as plain text. Ordinary commands print only those.

  This file is looked at every ten seconds, so a level is changed while the server or the agent runs.
  The field "logger" of a line is the name to give; a level of a name is that of all below it. For
  example, everything that is done over HTTP and NBD:

    <logger name="io.lumeo.rest" level="debug"/>
    <logger name="io.lumeo.nbd" level="debug"/>
-->
<configuration scan="${lumeo.daemon:-false}" scanPeriod="10 seconds">
  <appender name="lines" class="io.lumeo.server.ConsoleOrFileAppender">
    <target>System.err</target>
    <encoder class="io.lumeo.server.JsonLogEncoder"/>
  </appender>

  <root level="warn">
    <appender-ref ref="lines"/>
  </root>
  <logger name="io.lumeo" level="info"/>
  <!-- It warns of everybody who hangs up in the middle of a request; what goes wrong in an answer we say. -->
  <logger name="io.helidon.webserver.http1.Http1Connection" level="error"/>
  <!-- It warns of every message to a master that is away; the cluster's status says that once. -->
  <logger name="org.apache.ratis.grpc" level="error"/>
  <!-- Whether leadership was handed over, a master says itself. -->
  <logger name="org.apache.ratis.server.impl.TransferLeadership" level="error"/>
  <!-- It warns on a machine without a network card, of a number that only names channels. -->
  <logger name="org.apache.ratis.thirdparty.io.netty.util.internal.MacAddressUtil" level="error"/>
</configuration>

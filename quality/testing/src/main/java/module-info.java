import org.jspecify.annotations.NullMarked;

/// Test support: seeded tests, crashing disks, simulated clocks, and real kernels.
@NullMarked
module io.lumeo.testing {
  requires transitive io.lumeo.block;
  requires transitive io.lumeo.cluster.protocol;
  requires transitive io.lumeo.commands;
  requires transitive io.lumeo.storage;
  requires static transitive org.jspecify;
  requires transitive org.junit.jupiter.api;
  requires org.awaitility;
  requires java.xml;
  requires jdk.httpserver;
  requires jdk.jfr;

  exports io.lumeo.testing;
  exports io.lumeo.testing.rig;
}

package io.lumeo.host.bridge;

import io.lumeo.block.StorageException;
import io.lumeo.block.linux.FuseDevice;
import io.lumeo.common.RetryWindow;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.filesystem.FileSystemTools;
import io.lumeo.filesystem.MountTable;
import io.lumeo.host.records.DaemonPidFile;
import io.lumeo.nbd.client.LocalNbdExport;
import io.lumeo.problem.Problem;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A [LoopBridge] that is a small JVM.
///
/// @param directory the attachment's, which is private to root
public record BridgeProcess(Path directory, ExternalToolRunner tools) implements LoopBridge {
  private static final List<String> JVM_OPTIONS =
      List.of(
          "--enable-native-access=ALL-UNNAMED",
          "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-XX:-UsePerfData",
          "-XX:+DisplayVMOutputToStderr",
          "-XX:TrimNativeHeapInterval=10000",
          "-Xms4m",
          "-Xmn1m",
          "-Xmx32m",
          "-XX:MaxDirectMemorySize=256m",
          "-Djava.util.logging.SimpleFormatter.format=%5$s%n");

  /// Returns when the bridge closes its standard output: once it is ready, or at its exit.
  private static final String LAUNCH =
      "cd /; { setsid \"$@\" 2>>\"$0.log\" & echo $! >\"$0.pid\"; } | cat";

  @Override
  public Path file() {
    return directory.resolve("disk");
  }

  @Override
  public void start(LocalNbdExport export, boolean canZero) throws IOException {
    target().write(export);
    Files.createFile(file());
    var command = new ArrayList<>(ExternalToolRunner.ownScope("bridge of an attached volume"));
    command.addAll(List.of("env", "CLASSPATH=" + classPath()));
    command.addAll(List.of("sh", "-c", LAUNCH, directory.resolve("bridge").toString()));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JVM_OPTIONS);
    command.addAll(
        List.of(
            BridgeServer.class.getName(),
            target().path().toString(),
            file().toString(),
            String.valueOf(canZero)));
    tools.runChecked("util-linux", command);
    if (!isMounted()) {
      var log = Files.readString(directory.resolve("bridge.log"));
      throw new StorageException.Unavailable(
          "cannot attach the volume at %s: %s"
              .formatted(export.socket(), new ExternalToolRunner.ToolResult(1, log).reason()));
    }
    pidFile().protectFromOomKiller();
  }

  @Override
  public boolean wasStarted() {
    return Files.exists(target().path());
  }

  @Override
  public boolean isRunning() throws IOException {
    return pidFile().process().isPresent();
  }

  @Override
  public LocalNbdExport export() throws IOException {
    return target().read();
  }

  @Override
  public boolean isWritable() throws IOException {
    return Files.getPosixFilePermissions(file()).contains(PosixFilePermission.OWNER_WRITE);
  }

  @Override
  public void redirect(LocalNbdExport export) throws IOException {
    if (!export().equals(export)) {
      target().write(export);
    }
  }

  @Override
  public void grow() throws IOException {
    try (var connection = target().connect();
        var disk = new RandomAccessFile(file().toFile(), "rw")) {
      disk.setLength(Math.max(disk.length(), connection.sizeBytes()));
    }
  }

  @Override
  public void kill() throws IOException {
    pidFile().kill();
  }

  @Override
  public void stop() throws IOException {
    kill();
    if (isMounted()) {
      new FileSystemTools(tools).unmountLazily(file().toString());
    }
  }

  /// Only the modules that it needs, because each JAR costs time and memory. Its own comes last, so
  /// that all are open before an upgrade can replace them.
  private static String classPath() {
    return Stream.of(
            FuseDevice.class,
            LocalNbdExport.class,
            RetryWindow.class,
            Problem.class,
            BridgeServer.class)
        .map(type -> type.getProtectionDomain().getCodeSource().getLocation().toString())
        .map(location -> Path.of(URI.create(location)).toString())
        .collect(Collectors.joining(":"));
  }

  private boolean isMounted() throws IOException {
    return MountTable.read().at(file().toString()).isPresent();
  }

  private BridgeTarget target() {
    return new BridgeTarget(directory.resolve("bridge.target"));
  }

  private DaemonPidFile pidFile() {
    return new DaemonPidFile(directory.resolve("bridge.pid"), target().path());
  }
}

package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.block.linux.ForeignSockets;
import io.lumeo.common.json.Json;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.host.bridge.BridgeProcess;
import io.lumeo.host.records.AttachmentRecordFile;
import io.lumeo.host.records.DaemonPidFile;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// A [VolumeProxy] that is a `qemu-storage-daemon`.
record QemuProxy(Path directory, ExternalToolRunner tools) implements VolumeProxy {
  private static final int KEEPALIVE_SECONDS = 5;

  private static final Logger LOG = System.getLogger(QemuProxy.class.getName());
  private static final String PACKAGE = "qemu-system-common";
  private static final String PROGRAM = "qemu-storage-daemon";
  private static final String VOLUME_NODE = "volume";
  private static final String CLIENT_NODE = "client";
  private static final String OVERLAY_NODE = "overlay";
  private static final Duration MONITOR_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration CREATE_TIMEOUT = Duration.ofMinutes(1);
  private static final int MAX_LAUNCHES = 4;

  @Override
  public void start(Attachment attachment) throws IOException {
    var source = attachment.source();
    launch(source);
    pidFile().protectFromOomKiller();
    var export =
        Map.<String, Object>of(
            "type",
            "nbd",
            "name",
            "",
            "id",
            "export",
            "node-name",
            exportedNode(attachment),
            "writable",
            attachment.hasOverlay() || !source.readOnly());
    try {
      try (var monitor = QemuMonitor.connect(monitor())) {
        monitor.execute(
            "blockdev-add",
            attachment.hasOverlay() ? overlayNode(monitor) : volumeNode(source, CLIENT_NODE));
      }
      if (decrypts(attachment)) {
        // Above the overlay, which therefore holds only ciphertext.
        new AttachmentEncryption(this, attachment).unlockInProxy(VOLUME_NODE);
      }
      try (var monitor = QemuMonitor.connect(monitor())) {
        monitor.execute("block-export-add", export);
      }
    } catch (IOException e) {
      kill();
      throw e;
    }
  }

  /// Starts the daemon only for [AttachmentEncryption#withHeader].
  void startWithoutExport(VolumeSource source) throws IOException {
    launch(source);
  }

  boolean decrypts(Attachment attachment) {
    return attachment.decrypts() && !new AttachmentRecordFile(directory).stack().dmCrypt();
  }

  private String exportedNode(Attachment attachment) {
    return decrypts(attachment) ? AttachmentEncryption.PLAINTEXT_NODE : VOLUME_NODE;
  }

  @Override
  public boolean isRunning() throws IOException {
    return pidFile().process().isPresent();
  }

  /// Opens a new connection to the volume, because an NBD client learns the size only when it
  /// connects.
  @Override
  public void resize(Attachment attachment, long sizeBytes) throws IOException {
    reconnect(attachment);
    try (var monitor = QemuMonitor.connect(monitor())) {
      monitor.execute(
          "block_resize", Map.of("node-name", exportedNode(attachment), "size", sizeBytes));
    }
  }

  @Override
  public void reconnect(Attachment attachment) throws IOException {
    var source = attachment.source();
    var node = CLIENT_NODE + Long.toHexString(System.nanoTime());
    try (var monitor = QemuMonitor.connect(monitor())) {
      monitor.execute("blockdev-add", source.blockdev(node, exportsFile()));
      monitor.execute(
          "blockdev-reopen",
          Map.of(
              "options",
              List.of(attachment.hasOverlay() ? overlayOn(node) : volumeNode(source, node))));
      for (var other : (List<?>) monitor.execute("query-named-block-nodes", Map.of("flat", true))) {
        if (Json.at(other, "node-name") instanceof String name
            && name.startsWith(CLIENT_NODE)
            && !name.equals(node)) {
          monitor.execute("blockdev-del", Map.of("node-name", name));
        }
      }
    }
  }

  /// QEMU has only the system's default of two hours.
  @Override
  public void shortenKeepalive() throws IOException {
    var process = pidFile().process();
    if (process.isPresent()) {
      ForeignSockets.setKeepalive(process.get().pid(), KEEPALIVE_SECONDS);
    }
  }

  @Override
  public void stop() throws IOException {
    pidFile().stop();
  }

  @Override
  public void kill() throws IOException {
    pidFile().kill();
  }

  /// A node that keeps its writes in a temporary file. A restarted daemon reuses the file.
  private Map<String, Object> overlayNode(QemuMonitor monitor) throws IOException {
    var file = directory.resolve("overlay.qcow2");
    boolean isNew = file.toFile().createNewFile();
    monitor.execute(
        "blockdev-add",
        Map.of("driver", "file", "node-name", OVERLAY_NODE, "filename", file.toString()));
    if (isNew) {
      monitor.create(
          Map.of(
              "driver",
              "qcow2",
              "file",
              OVERLAY_NODE,
              "size",
              monitor.sizeBytes(CLIENT_NODE),
              "extended-l2",
              true),
          CREATE_TIMEOUT);
    }
    return overlayOn(CLIENT_NODE);
  }

  private static Map<String, Object> overlayOn(String client) {
    return Map.of(
        "driver", "qcow2", "node-name", VOLUME_NODE, "file", OVERLAY_NODE, "backing", client);
  }

  /// QEMU 7.2 moves its monitor to another thread just after it has started. If a client connects
  /// meanwhile, both threads can call `accept`, and the main thread then blocks forever. QEMU's fix
  /// is "monitor/qmp: cleanup SocketChardev listener sources early to avoid fd handling race".
  private void launch(VolumeSource source) throws IOException {
    for (int attempt = 1; ; attempt++) {
      launchOnce(source);
      try {
        QemuMonitor.probe(monitor(), MONITOR_TIMEOUT);
        return;
      } catch (StorageException.Unsupported tooOld) {
        kill();
        throw tooOld;
      } catch (StorageException.Unavailable e) {
        kill();
        if (attempt == MAX_LAUNCHES) {
          throw e;
        }
        LOG.log(
            Level.WARNING,
            "restarting the {0} of {1}: {2}",
            PROGRAM,
            source.address(),
            e.getMessage());
      }
    }
  }

  private void launchOnce(VolumeSource source) throws IOException {
    tools.requireInstalled(PACKAGE, PROGRAM);
    var command = new ArrayList<>(ExternalToolRunner.ownScope("proxy of an attached volume"));
    command.add("env");
    command.addAll(source.environment());
    command.addAll(List.of(PROGRAM, "--daemonize", "--pidfile", pidFile().path().toString()));
    command.addAll(source.tlsArguments());
    command.addAll(List.of("--blockdev", Json.writeString(source.blockdev(CLIENT_NODE, false))));

    command.addAll(List.of("--chardev", "socket,id=qmp,server=on,wait=off,path=" + monitor()));
    command.addAll(List.of("--monitor", "chardev=qmp"));
    command.addAll(List.of("--nbd-server", "addr.type=unix,addr.path=" + socket()));

    var result = tools.run(PACKAGE, command);
    if (result.exitCode() != 0) {
      QemuMonitor.requireSupported(tools.run(PACKAGE, List.of(PROGRAM, "--version")).output());
      // QEMU repeats the failing option before the reason.
      var reason = result.output().replaceAll("(?m)^.*\\}: ", "").replace('\n', ' ');
      throw new StorageException.Unavailable(
          "cannot attach %s: %s".formatted(source.address(), reason));
    }
  }

  /// Whether it has a FUSE export from before an upgrade. That sends a punched hole as a trim,
  /// which must then zero.
  private boolean exportsFile() {
    var bridge = new BridgeProcess(directory, tools);
    return !bridge.wasStarted() && Files.exists(bridge.file());
  }

  private static Map<String, Object> volumeNode(VolumeSource source, String client) {
    return Map.of(
        "driver",
        "raw",
        "node-name",
        VOLUME_NODE,
        "file",
        client,
        "read-only",
        source.readOnly(),
        "discard",
        "unmap");
  }

  private DaemonPidFile pidFile() {
    var file = directory.resolve("pid");
    return new DaemonPidFile(file, file);
  }

  Path monitor() {
    return directory.resolve("qmp.sock");
  }
}

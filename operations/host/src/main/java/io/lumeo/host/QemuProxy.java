package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.block.linux.ForeignSockets;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.json.Json;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.filesystem.FileSystemTools;
import io.lumeo.filesystem.MountTable;
import io.lumeo.host.records.AttachmentRecordFile;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/// A [VolumeProxy] that is a `qemu-storage-daemon`.
record QemuProxy(Path directory, ExternalToolRunner tools) implements VolumeProxy {
  private static final int KEEPALIVE_SECONDS = 5;

  private static final Logger LOG = System.getLogger(QemuProxy.class.getName());
  private static final String PACKAGE = "qemu-system-common";
  private static final String PROGRAM = "qemu-storage-daemon";
  private static final String VOLUME_NODE = "volume";
  private static final String CLIENT_NODE = "client";
  private static final String OVERLAY_NODE = "overlay";
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration MONITOR_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration CREATE_TIMEOUT = Duration.ofMinutes(1);
  private static final int MAX_LAUNCHES = 4;
  private static final Duration POLL = Duration.ofMillis(5);

  @Override
  public void startFuse(Attachment attachment) throws IOException {
    Files.createFile(file());
    var export = Map.of("type", "fuse", "mountpoint", file().toString(), "allow-other", "off");
    start(attachment, attachment.decrypts() ? nbdServer() : List.of(), export);
  }

  @Override
  public void startNbd(Attachment attachment) throws IOException {
    start(attachment, nbdServer(), Map.of("type", "nbd", "name", ""));
  }

  /// Starts the daemon only for [AttachmentEncryption#withHeader].
  void startWithoutExport(VolumeSource source) throws IOException {
    launch(source, nbdServer());
  }

  private List<String> nbdServer() {
    return List.of("--nbd-server", "addr.type=unix,addr.path=" + socket());
  }

  boolean decrypts(Attachment attachment) {
    return attachment.decrypts() && !new AttachmentRecordFile(directory).stack().dmCrypt();
  }

  private String exportedNode(Attachment attachment) {
    return decrypts(attachment) ? AttachmentEncryption.PLAINTEXT_NODE : VOLUME_NODE;
  }

  @Override
  public boolean isRunning() throws IOException {
    return process().isPresent();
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
      monitor.execute("blockdev-add", source.blockdev(node, isFuse()));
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
    var process = process();
    if (process.isPresent()) {
      ForeignSockets.setKeepalive(process.get().pid(), KEEPALIVE_SECONDS);
    }
  }

  @Override
  public void stop() throws IOException {
    if (!terminate(ProcessHandle::destroy)) {
      kill();
    }
    if (MountTable.read().at(file().toString()).isPresent()) {
      new FileSystemTools(tools).unmountLazily(file().toString());
    }
  }

  @Override
  public void kill() throws IOException {
    if (!terminate(ProcessHandle::destroyForcibly)) {
      throw new StorageException.Busy(
          "%s for %s does not exit; check the kernel log".formatted(PROGRAM, directory));
    }
  }

  private void start(Attachment attachment, List<String> server, Map<String, String> exportOptions)
      throws IOException {
    var source = attachment.source();
    launch(source, server);
    protectFromOomKiller();
    var export = new HashMap<String, Object>(exportOptions);
    export.putAll(
        Map.of(
            "id",
            "export",
            "node-name",
            exportedNode(attachment),
            "writable",
            attachment.hasOverlay() || !source.readOnly()));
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

  /// The kernel needs the daemon to free the dirty pages of its device.
  private void protectFromOomKiller() throws IOException {
    var pid = Files.readString(pidFile()).strip();
    try {
      Files.writeString(Path.of("/proc", pid, "oom_score_adj"), "-1000");
    } catch (IOException _) {
      // Root lacks CAP_SYS_RESOURCE in most containers, and the daemon works without this.
    }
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
  private void launch(VolumeSource source, List<String> server) throws IOException {
    for (int attempt = 1; ; attempt++) {
      launchOnce(source, server);
      try {
        QemuMonitor.probe(monitor(), MONITOR_TIMEOUT);
        return;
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

  private void launchOnce(VolumeSource source, List<String> server) throws IOException {
    tools.requireInstalled(PACKAGE, PROGRAM);
    var command = new ArrayList<>(ExternalToolRunner.ownScope("proxy of an attached volume"));
    command.add("env");
    command.addAll(source.environment(isFuse()));
    command.addAll(List.of(PROGRAM, "--daemonize", "--pidfile", pidFile().toString()));
    command.addAll(source.tlsArguments());
    command.addAll(List.of("--blockdev", Json.writeString(source.blockdev(CLIENT_NODE, isFuse()))));

    command.addAll(List.of("--chardev", "socket,id=qmp,server=on,wait=off,path=" + monitor()));
    command.addAll(List.of("--monitor", "chardev=qmp"));
    command.addAll(server);

    var result = tools.run(PACKAGE, command);
    if (result.exitCode() != 0) {
      // QEMU repeats the failing option before the reason.
      var reason = result.output().replaceAll("(?m)^.*\\}: ", "").replace('\n', ' ');
      throw new StorageException.Unavailable(
          "cannot attach %s: %s".formatted(source.address(), reason));
    }
  }

  /// A loop device zeroes by punching a hole, which the FUSE export of QEMU 7.2 sends as a trim.
  boolean isFuse() {
    return Files.exists(file());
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

  /// Returns false if the daemon is still running after the timeout.
  private boolean terminate(Consumer<ProcessHandle> signal) throws IOException {
    var process = process();
    process.ifPresent(signal);
    var retries = new RetryWindow(EXIT_TIMEOUT, POLL);
    while (process.filter(this::isDaemon).isPresent()) {
      if (!retries.awaitNextAttempt()) {
        return false;
      }
    }
    return true;
  }

  private Optional<ProcessHandle> process() throws IOException {
    try {
      var pid = Files.readString(pidFile()).strip();
      return pid.isEmpty()
          ? Optional.empty()
          : ProcessHandle.of(Long.parseLong(pid)).filter(this::isDaemon);
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  /// PIDs are reused, and a zombie has no arguments.
  private boolean isDaemon(ProcessHandle process) {
    return process.info().commandLine().orElse("").contains(pidFile().toString());
  }

  private Path pidFile() {
    return directory.resolve("pid");
  }

  Path monitor() {
    return directory.resolve("qmp.sock");
  }
}

package io.lumeo.host;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.host.bridge.BridgeProcess;
import io.lumeo.host.bridge.LoopBridge;
import io.lumeo.nbd.NbdControlRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/// The [HostServices] of this host.
final class LinuxHostServices implements HostServices {
  private static final System.Logger LOG = System.getLogger(LinuxHostServices.class.getName());

  /// Limits the attempts with a daemon that fails. Less than an idle daemon runs.
  private static final Duration START_INTERVAL = Duration.ofSeconds(5);

  private final ExternalToolRunner tools = new ExternalToolRunner();
  private long nextStartNanos = System.nanoTime(); // guarded by this

  @Override
  public VolumeProxy proxy(Path directory) {
    return new QemuProxy(directory, tools);
  }

  @Override
  public LoopBridge bridge(Path directory) {
    return new BridgeProcess(directory, tools);
  }

  @Override
  public void acquire(Attachment attachment, Path record) throws IOException {
    attachment.source().acquire(record, attachment.serverUser());
  }

  @Override
  public void unlock(Path directory, Attachment attachment, AttachmentEncryption.KeyConsumer layer)
      throws IOException {
    new AttachmentEncryption(new QemuProxy(directory, tools), attachment).unlock(layer);
  }

  @Override
  public NbdControlRequest.ControlReply request(
      Attachment attachment, NbdControlRequest.Operation operation) throws IOException {
    return attachment.source().request(operation);
  }

  @Override
  public void registerForShutdown(Attachment attachment) throws IOException {
    ShutdownUnmounter.register(attachment);
  }

  @Override
  public String namespace() throws IOException {
    return namespaceOf("self");
  }

  /// Does nothing unless `bin/lumeo` has started this process as root.
  @Override
  public synchronized void startDaemon() {
    var launcher = System.getProperty("lumeo.command");
    if (launcher == null
        || !TrustedDirectory.callerIsRoot()
        || System.nanoTime() - nextStartNanos < 0) {
      return;
    }
    try {
      var files = HostDaemon.DaemonFiles.create(HostDaemon.DIRECTORY, namespace());
      if (files.prepareStart(Instant.now())) {
        nextStartNanos = System.nanoTime() + START_INTERVAL.toNanos();
        launch(
            launcher.contains("/") ? Path.of(launcher).toAbsolutePath().toString() : launcher,
            files);
      }
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot start the daemon that supervises attached volumes: {0}; start the root helper",
          e.getMessage());
    }
  }

  @Override
  public boolean isDaemonStuck() throws IOException {
    return TrustedDirectory.callerIsRoot()
        && HostDaemon.DaemonFiles.in(HostDaemon.DIRECTORY, namespace()).isStuck(Instant.now());
  }

  /// A service is restarted if it is killed, but runs in the namespaces of process 1. Its name is
  /// unique, because the last daemon may still be exiting.
  private void launch(String launcher, HostDaemon.DaemonFiles files) throws IOException {
    var command = new ArrayList<String>();
    if (ExternalToolRunner.hasSystemd() && isInHostNamespace()) {
      command.addAll(
          List.of(
              "systemd-run",
              "--quiet",
              "--collect",
              "--no-block",
              "--unit=lumeo-helper-" + Long.toHexString(System.nanoTime()),
              "--description=Lumeo: supervisor of attached volumes",
              "--property=DefaultDependencies=no",
              "--property=IgnoreOnIsolate=yes",
              "--property=Restart=on-failure",
              "--property=RestartSec=1",
              "--property=OOMScoreAdjust=-900"));
    } else {
      command.addAll(ExternalToolRunner.ownScope("supervisor of attached volumes"));
      command.addAll(
          List.of(
              "setsid",
              "-f",
              "sh",
              "-c",
              "umask 077; exec \"$@\" >>\"$0\" 2>&1",
              files.log().toString()));
    }
    command.addAll(
        List.of(
            "flock",
            "--nonblock",
            "--conflict-exit-code=0",
            "--no-fork",
            files.startLock().toString(),
            "env",
            "-C",
            "/",
            "LUMEO_SUPERVISED=1",
            "JAVA_HOME=" + System.getProperty("java.home"),
            launcher,
            "helper",
            "--on-demand"));
    tools.runChecked("util-linux", command);
  }

  private boolean isInHostNamespace() throws IOException {
    try {
      return namespaceOf("1").equals(namespace());
    } catch (AccessDeniedException _) {
      // A service without CAP_SYS_PTRACE. Each namespace has its own mount IDs.
      return Files.readAllLines(Path.of("/proc/1/mountinfo"), StandardCharsets.ISO_8859_1)
          .getFirst()
          .equals(
              Files.readAllLines(Path.of("/proc/self/mountinfo"), StandardCharsets.ISO_8859_1)
                  .getFirst());
    }
  }

  private static String namespaceOf(String process) throws IOException {
    var inodes = new StringJoiner("-");
    for (var type : List.of("mnt", "net")) {
      var file = Path.of("/proc", process, "ns", type);
      inodes.add(Files.notExists(file) ? "0" : Files.getAttribute(file, "unix:ino").toString());
    }
    return inodes.toString();
  }
}

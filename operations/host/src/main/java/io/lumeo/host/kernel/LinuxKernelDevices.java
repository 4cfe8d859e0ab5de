package io.lumeo.host.kernel;

import io.lumeo.block.StorageException;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.ForeignSockets;
import io.lumeo.block.linux.LinuxSyscalls;
import io.lumeo.block.linux.PeerProcess;
import io.lumeo.common.RetryWindow;
import io.lumeo.filesystem.Cryptsetup;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.filesystem.SysfsBlockDevice;
import io.lumeo.nbd.client.LocalNbdExport;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// The [KernelDevices] of this host, through sysfs, netlink, `losetup` and `cryptsetup`.
public record LinuxKernelDevices(ExternalToolRunner tools) implements KernelDevices {
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(5);
  private static final System.Logger LOG = System.getLogger(LinuxKernelDevices.class.getName());
  private static final String CRYPTSETUP_PACKAGE = "cryptsetup-bin";

  /// The kernel resends the requests of a dead connection only when their timers fire, by default
  /// after 30 s. It rounds this up to two seconds, and merely logs a request that is slow.
  private static final String RESEND_MILLIS = "1500";

  @Override
  public Map<String, Path> byBackend() throws IOException {
    var devices = new HashMap<String, Path>();
    try (var disks = Files.newDirectoryStream(Path.of("/sys/block"), "{loop,nbd,dm-}*")) {
      for (var disk : disks) {
        var device = Path.of("/dev").resolve(disk.getFileName());
        readAttribute(
                disk.resolve(
                    KernelDevices.isLoop(device)
                        ? "loop/backing_file"
                        : KernelDevices.isNbd(device) ? "backend" : "dm/name"))
            .ifPresent(backend -> devices.put(backend, device));
      }
    }
    return devices;
  }

  /// A read fails while its device is being detached. Any other failure must not make a device look
  /// gone, because its proxy would then be stopped.
  private static Optional<String> readAttribute(Path file) throws IOException {
    var retries = new RetryWindow(Duration.ofSeconds(1), Duration.ofMillis(5));
    while (!Files.notExists(file)) {
      try {
        return Optional.of(new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip());
      } catch (IOException e) {
        if (!retries.awaitNextAttempt()) {
          throw e;
        }
      }
    }
    return Optional.empty();
  }

  @Override
  public boolean enableNbd() throws IOException {
    loadModule("nbd");
    return KernelNbdClient.find().isPresent();
  }

  @Override
  public boolean enableCrypt() throws IOException {
    loadModule("dm_crypt");
    return Files.exists(Path.of("/sys/module/dm_crypt"))
        && Files.exists(Path.of("/dev/mapper/control"))
        && tools.canRun(Cryptsetup.PROGRAM);
  }

  private void loadModule(String name) throws IOException {
    if (Files.notExists(Path.of("/sys/module", name))
        && Files.isDirectory(Path.of("/lib/modules", System.getProperty("os.version")))) {
      tools.run("kmod", List.of("modprobe", "--quiet", name)); // fails if there is no module
    }
  }

  @Override
  public void createCrypt(Path ciphertext, String name, String keyFile) throws IOException {
    var result =
        tools.run(
            CRYPTSETUP_PACKAGE,
            List.of(
                Cryptsetup.PROGRAM,
                "open",
                "--type=luks1",
                "--allow-discards",
                "--key-file",
                keyFile,
                ciphertext.toString(),
                name));
    if (result.exitCode() != 0) {
      throw result.exitCode() == Cryptsetup.WRONG_KEY
          ? new StorageException.Denied(result.reason())
          : new StorageException.Unavailable(
              "cryptsetup cannot open %s: %s".formatted(ciphertext, result.reason()));
    }
  }

  @Override
  public Path createNbd(LocalNbdExport export, String name, boolean readOnly) throws IOException {
    Path device;
    try (var connection = connect(export, name)) {
      device = kernelClient().connect(connection, name, readOnly);
    }
    setResendTimer(device);
    if (Files.notExists(device)) {
      // The /dev of a container does not get new devices.
      var number = SysfsBlockDevice.of(device).number().split(":", 2);
      tools.runChecked(
          "coreutils", List.of("mknod", "-m", "600", device.toString(), "b", number[0], number[1]));
    }
    return device;
  }

  /// Labels the connection for [#disconnect].
  private static LocalNbdExport.NegotiatedSocket connect(LocalNbdExport export, String name)
      throws IOException {
    var connection = ServerCalls.withTimeout(export::connectForKernel);
    try {
      ForeignSockets.label(
          connection.descriptor(), name, PeerProcess.pidOf(connection.descriptor()));
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "a forced unmount may have to wait for the server of {0}: {1}",
          export.socket(),
          e.getMessage());
    }
    return connection;
  }

  private static void setResendTimer(Path device) {
    try {
      Files.writeString(
          SysfsBlockDevice.of(device).directory().resolve("queue/io_timeout"), RESEND_MILLIS);
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "{0} may pause for 30 s when its server restarts: cannot write {1}",
          device,
          e.getMessage());
    }
  }

  @Override
  public Path createLoop(Path file, boolean readOnly, boolean withPartitions) throws IOException {
    var command = new ArrayList<>(List.of("losetup", "--find", "--show"));
    if (Files.isRegularFile(file)) {
      command.add("--direct-io=on"); // otherwise it sends one request at a time
    }
    if (readOnly) {
      command.add("--read-only");
    }
    if (withPartitions) {
      command.add("--partscan");
    }
    command.add(file.toString());
    return Path.of(tools.runChecked("mount", command));
  }

  @Override
  public void reconnect(Path device, LocalNbdExport export, String name) throws IOException {
    try (var connection = connect(export, name)) {
      kernelClient().reconnect(device, connection, name);
    }
  }

  @Override
  public void growNbd(Path device, LocalNbdExport export, String name) throws IOException {
    try (var connection = connect(export, name)) {
      var client = kernelClient();
      client.reconnect(device, connection, name);
      if (connection.sizeBytes() > SysfsBlockDevice.of(device).sizeBytes()) {
        // Both wait for the requests in flight, but a resize keeps reconnections out meanwhile.
        setResendTimer(device);
        client.resize(device, connection.sizeBytes(), name);
      }
    }
  }

  @Override
  public void grow(Path device, String name) throws IOException {
    if (KernelDevices.isLoop(device)) {
      tools.runChecked("mount", List.of("losetup", "--set-capacity", device.toString()));
    } else {
      tools.runChecked(CRYPTSETUP_PACKAGE, List.of(Cryptsetup.PROGRAM, "resize", name));
    }
  }

  @Override
  public LinkMonitor monitorLinks() throws IOException {
    return kernelClient().monitor();
  }

  @Override
  public void disconnect(Path device, String name) throws IOException {
    try {
      // The kernel cannot disconnect while it is sending to a server that does not read.
      ForeignSockets.shutDownPeers(name);
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "{0}; if disconnecting {1} hangs, kill that process",
          e.getMessage(),
          device);
    }
    kernelClient().disconnect(device);
  }

  @Override
  public void flush(Path device) throws IOException {
    try (var channel = FileChannel.open(device)) {
      channel.force(false);
    }
  }

  @Override
  public void removeOnClose(Path device, String name) throws IOException {
    if (KernelDevices.isLoop(device)) {
      tools.runChecked("mount", List.of("losetup", "--detach", device.toString()));
    } else if (KernelDevices.isMapped(device)) {
      tools.runChecked(
          CRYPTSETUP_PACKAGE, List.of(Cryptsetup.PROGRAM, "close", "--deferred", name));
    } else {
      kernelClient().disconnectOnClose(device, name);
    }
  }

  /// Opens a device. That hangs while another process flushes or scans it and gets no answer; that
  /// process then keeps the number in use.
  @Override
  public Closeable pin(Path device) {
    var descriptor =
        CompletableFuture.supplyAsync(
            () ->
                LinuxSyscalls.open(
                    device.toString(), LinuxSyscalls.O_RDONLY | LinuxSyscalls.O_CLOEXEC, 0),
            task -> Thread.ofPlatform().daemon().start(task));
    var _ =
        descriptor
            .copy()
            .completeOnTimeout(-1, OPEN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .join();
    return () -> {
      var _ = descriptor.thenAccept(LinuxSyscalls::close);
    };
  }

  @Override
  public boolean isUnclaimed(Path device) {
    int descriptor =
        LinuxSyscalls.open(
            device.toString(),
            LinuxSyscalls.O_RDONLY | LinuxSyscalls.O_EXCL | LinuxSyscalls.O_CLOEXEC,
            0);
    if (descriptor >= 0) {
      LinuxSyscalls.close(descriptor);
    }
    return descriptor != -Errno.EBUSY;
  }

  /// A flush would prove nothing, because QEMU omits it if there was no write. Another process
  /// reads, because the read cannot be interrupted.
  @Override
  public boolean completesRead(Path device) throws IOException {
    var reader =
        tools.start(
            "coreutils",
            new ProcessBuilder(
                "dd", "if=" + device, "of=/dev/null", "bs=4k", "count=1", "iflag=direct"));
    try {
      return reader.waitFor(PROBE_TIMEOUT) && reader.exitValue() == 0;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while reading " + device);
    } finally {
      reader.destroy();
    }
  }

  private static KernelNbdClient kernelClient() throws IOException {
    return KernelNbdClient.find()
        .orElseThrow(() ->
            new StorageException.Unsupported(
                "cannot configure NBD devices here; use the host's network namespace"));
  }
}

package io.lumeo.host.kernel;

import io.lumeo.block.StorageException;
import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.LinuxSyscalls;
import io.lumeo.common.RetryWindow;
import io.lumeo.filesystem.ExternalToolRunner;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The [KernelDevices] of this host, through sysfs, netlink and `losetup`.
public record LinuxKernelDevices(ExternalToolRunner tools) implements KernelDevices {
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(15);

  @Override
  public Map<String, Path> byBackend() throws IOException {
    var devices = new HashMap<String, Path>();
    try (var disks = Files.newDirectoryStream(Path.of("/sys/block"), "{loop,nbd}*")) {
      for (var disk : disks) {
        var device = Path.of("/dev").resolve(disk.getFileName());
        readAttribute(disk.resolve(KernelDevices.isLoop(device) ? "loop/backing_file" : "backend"))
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
    if (Files.notExists(Path.of("/sys/module/nbd"))
        && Files.isDirectory(Path.of("/lib/modules", System.getProperty("os.version")))) {
      tools.run("kmod", List.of("modprobe", "--quiet", "nbd")); // fails if there is no module
    }
    return KernelNbdClient.find().isPresent();
  }

  @Override
  public Path createNbd(Path socket, String name, boolean readOnly) throws IOException {
    return kernelClient().connect(socket, name, readOnly);
  }

  @Override
  public Path createLoop(Path file, boolean readOnly, boolean withPartitions) throws IOException {
    // No --direct-io: over QEMU's FUSE export it has corrupted scattered small writes.
    var command = new ArrayList<>(List.of("losetup", "--find", "--show"));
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
  public void reconnect(Path device, Path socket, String name) throws IOException {
    kernelClient().reconnect(device, socket, name);
  }

  @Override
  public void disconnect(Path device) throws IOException {
    kernelClient().disconnect(device);
  }

  @Override
  public void removeOnClose(Path device, String name) throws IOException {
    if (KernelDevices.isLoop(device)) {
      tools.runChecked("mount", List.of("losetup", "--detach", device.toString()));
    } else {
      kernelClient().disconnectOnClose(device, name);
    }
  }

  @Override
  public Closeable pin(Path device) {
    int descriptor =
        LinuxSyscalls.open(device.toString(), LinuxSyscalls.O_RDONLY | LinuxSyscalls.O_CLOEXEC, 0);
    return () -> LinuxSyscalls.close(descriptor);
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

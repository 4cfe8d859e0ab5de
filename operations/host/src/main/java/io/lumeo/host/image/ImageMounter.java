package io.lumeo.host.image;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.FileDevice;
import io.lumeo.block.OverlayDevice;
import io.lumeo.block.StorageException;
import io.lumeo.common.RetryWindow;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.filesystem.LuksHeader;
import io.lumeo.host.Decryption;
import io.lumeo.nbd.server.TemporaryNbdServer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Opens disk images that are devices of this process. All of them share one `nbdfuse`, so that
/// each costs only a loop device and a mount. Requires root. Thread-safe.
public final class ImageMounter implements Closeable {
  /// Bounds the temporary file for a journal replay, and the heap for its page map.
  private static final long MAX_WRITTEN_BYTES = 16L << 30;

  private static final Duration START_TIMEOUT = Duration.ofMinutes(1);

  private final CloseableStack resources = new CloseableStack();
  private final WindowedDevice windows = new WindowedDevice();
  private final MountDirectory directory;
  private final Path file;

  /// Uses an image while it is open.
  public interface ImageFunction<T> {
    /// Returns the result.
    T apply(MountableImage image) throws IOException;
  }

  /// Uses a device while it is open.
  public interface DeviceFunction<T> {
    /// Returns the result.
    T apply(BlockDevice device) throws IOException;
  }

  private ImageMounter() throws IOException {
    directory = resources.add(MountDirectory.create());
    file = directory.newMountPoint().resolve("images");
  }

  /// Starts a mounter.
  ///
  /// @throws StorageException.Unsupported if `nbdfuse` is not installed
  public static ImageMounter start() throws IOException {
    var mounter = new ImageMounter();
    try {
      mounter.startNbdfuse();
      return mounter;
    } catch (IOException | RuntimeException e) {
      try (mounter) {
        throw e;
      }
    }
  }

  /// Runs a function on the image in a device, which is never written to.
  ///
  /// @param name of the image, for messages
  /// @param sectorBytes the sector size that its content was written for
  /// @param keyFile for an encrypted device; null for those that this host knows
  public <T> T withImage(
      BlockDevice device,
      String name,
      int sectorBytes,
      @Nullable Path keyFile,
      ImageFunction<T> function)
      throws IOException {
    DeviceFunction<T> onPlaintext =
        plaintext -> {
          try (var scratch = FileDevice.createTemporary(MAX_WRITTEN_BYTES);
              var overlay = new OverlayDevice(plaintext, scratch);
              var window = windows.add(overlay);
              var image =
                  new MountableImage(name, plaintext, sectorBytes, directory, file, window)) {
            return function.apply(image);
          }
        };
    if (LuksHeader.read(device).isEmpty()) {
      return onPlaintext.apply(device);
    }
    try (var server = TemporaryNbdServer.start(device, directory.newFile("socket"))) {
      return throughProxy(server.address(), name, Decryption.with(keyFile), onPlaintext);
    }
  }

  /// Runs a function on a volume that QEMU reaches by its address.
  public <T> T withVolume(String address, DeviceFunction<T> function) throws IOException {
    return throughProxy(address, "", null, function);
  }

  @Override
  public void close() throws IOException {
    resources.close();
  }

  private <T> T throughProxy(
      String address, String name, @Nullable Decryption decryption, DeviceFunction<T> function)
      throws IOException {
    var proxy = directory.newProxy();
    try (Closeable _ = proxy::stop;
        var device = proxy.start(address, name, decryption)) {
      return function.apply(device);
    }
  }

  private void startNbdfuse() throws IOException {
    var server = resources.add(TemporaryNbdServer.start(windows, directory.newFile("socket")));
    var ready = directory.newFile("pid");
    var log = directory.newFile("log");
    var process =
        new ExternalToolRunner()
            .start(
                "libnbd-bin",
                new ProcessBuilder(
                        "nbdfuse", "--pidfile", ready.toString(), file.toString(), server.address())
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile()));
    resources.onClose(() -> process.destroyForcibly().onExit().join());
    var retries = new RetryWindow(START_TIMEOUT, Duration.ofMillis(5));
    while (!Files.exists(ready)) {
      if (!process.isAlive() || !retries.awaitNextAttempt()) {
        throw new StorageException.Unavailable(
            "nbdfuse did not start (%s); check that /dev/fuse exists"
                .formatted(HumanFormat.sanitize(Files.readString(log).strip())));
      }
    }
  }
}

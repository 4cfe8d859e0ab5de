package io.lumeo.lvm.transfer;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.plan.LvmPlanStep;
import io.lumeo.storage.content.PaddedDigest;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A temporary device-mapper device that concatenates extents of a volume, so that one `dd` can
/// transfer many small extents without Lumeo on the host.
///
/// It is padded with zero targets, which take no space. Otherwise udev could confuse it with the
/// volume's file system and mount it by uuid.
final class ExtentMappingDevice implements VolumeRangeChannel {
  private static final int LEADING_SECTORS =
      PaddedDigest.LEADING_PAD_BYTES / UnitFormat.SECTOR_BYTES;
  private static final int TRAILING_SECTORS =
      PaddedDigest.TRAILING_PAD_BYTES / UnitFormat.SECTOR_BYTES;

  /// Makes `dmsetup` create and remove the device's node if udev has not, as in a container.
  static final String WITHOUT_UDEV_TOO = "--verifyudev";

  private static final String DD_BLOCK_SIZE = "bs=1048576";

  private final HostCommandRunner host;
  private final String name;
  private final long sizeBytes;
  private final Cleanup cleanup;
  private @Nullable DeviceStream readStream;
  private @Nullable DeviceStream writeStream;

  /// On a read error `dd` drops its whole buffer, so afterwards it reads single sectors.
  private boolean hasReadFailed;

  /// Removes the device and whatever else was set up for it.
  interface Cleanup extends AutoCloseable {
    @Override
    void close() throws StorageException;
  }

  /// @param name of a device that was [created][#create]
  ExtentMappingDevice(HostCommandRunner host, String name, long sizeBytes, Cleanup cleanup) {
    this.host = host;
    this.name = name;
    this.sizeBytes = sizeBytes;
    this.cleanup = cleanup;
  }

  /// Creates the device.
  ///
  /// @param name an unused name, recorded for cleanup in case this process is killed
  /// @param volume the device of the volume
  static void create(
      HostCommandRunner host, String name, String volume, List<VolumeRange> parts, boolean writable)
      throws StorageException {
    var create =
        writable
            ? HostCommand.of("dmsetup", "create", name, WITHOUT_UDEV_TOO)
            : HostCommand.of("dmsetup", "create", name, WITHOUT_UDEV_TOO, "--readonly");
    host.expectSuccess(create.withInput(table(volume, parts)));
  }

  /// The device-mapper table: start, length and target of each extent, in sectors.
  static String table(String volume, List<VolumeRange> parts) {
    var table = new StringBuilder("0 %d zero\n".formatted(LEADING_SECTORS));
    long at = LEADING_SECTORS;
    for (var part : parts) {
      // Rounding would transfer the wrong bytes, yet the checksums at both ends could still match.
      if (part.offset() % UnitFormat.SECTOR_BYTES != 0
          || part.lengthBytes() % UnitFormat.SECTOR_BYTES != 0) {
        throw new IllegalArgumentException(part + " is not sector-aligned");
      }
      long sectors = part.lengthBytes() / UnitFormat.SECTOR_BYTES;
      table.append(
          "%s %s linear %s %s\n"
              .formatted(at, sectors, volume, part.offset() / UnitFormat.SECTOR_BYTES));
      at += sectors;
    }
    return table.append(at).append(' ').append(TRAILING_SECTORS).append(" zero\n").toString();
  }

  private String device() {
    return "/dev/mapper/" + name;
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  /// Sequential reads share one `dd` process.
  @Override
  public ByteBuffer read(long position, int lengthBytes) throws StorageException {
    if (readStream == null || readStream.position() != position) {
      closeStreams();
      var read =
          HostCommand.of(
                  "dd",
                  "if=" + device(),
                  hasReadFailed ? "bs=" + UnitFormat.SECTOR_BYTES : DD_BLOCK_SIZE,
                  "skip=" + (PaddedDigest.LEADING_PAD_BYTES + position),
                  "count=" + (sizeBytes - position),
                  "iflag=skip_bytes,count_bytes,fullblock",
                  "status=none")
              .withTimeout(LvmPlanStep.LONG_TIMEOUT);
      readStream = DeviceStream.openForReading(host, read, position);
    }
    try {
      return readStream.read(lengthBytes);
    } catch (StorageException.CommandFailed failure) {
      hasReadFailed = true;
      closeStreams();
      throw failure;
    }
  }

  /// Sequential writes share one `dd` process, which syncs before it exits.
  @Override
  public void write(long position, ByteBuffer bytes) throws StorageException {
    if (writeStream == null || writeStream.position() != position) {
      closeStreams();
      var write =
          HostCommand.of(
                  "dd",
                  "of=" + device(),
                  DD_BLOCK_SIZE,
                  "seek=" + (PaddedDigest.LEADING_PAD_BYTES + position),
                  "iflag=fullblock",
                  "oflag=seek_bytes",
                  "conv=notrunc,nocreat,fsync",
                  "status=none")
              .withTimeout(LvmPlanStep.LONG_TIMEOUT);
      writeStream = DeviceStream.openForWriting(host, write, position);
    }
    writeStream.write(bytes);
  }

  /// Ends the open `dd`.
  private void closeStreams() throws StorageException {
    var read = readStream;
    var written = writeStream;
    readStream = null;
    writeStream = null;
    if (read != null) {
      read.abandon();
    }
    if (written != null) {
      written.finish();
    }
  }

  /// Verifies the discard: a pool may ignore it, or a partial chunk.
  @Override
  public void zero() throws StorageException {
    closeStreams();
    host.run(HostCommand.of("blkdiscard", device()).withTimeout(LvmPlanStep.LONG_TIMEOUT));
    var isEmpty =
        HostCommand.of(
                "cmp",
                "--quiet",
                "--bytes=" + (sizeBytes + PaddedDigest.LEADING_PAD_BYTES),
                device(),
                "/dev/zero")
            .withTimeout(LvmPlanStep.LONG_TIMEOUT);
    if (!host.run(isEmpty).succeeded()) {
      host.expectSuccess(
          HostCommand.of(
                  "dd",
                  "if=/dev/zero",
                  "of=" + device(),
                  DD_BLOCK_SIZE,
                  "seek=" + PaddedDigest.LEADING_PAD_BYTES,
                  "count=" + sizeBytes,
                  "iflag=count_bytes,fullblock",
                  "oflag=seek_bytes",
                  "conv=notrunc,nocreat,fsync",
                  "status=none")
              .withTimeout(LvmPlanStep.LONG_TIMEOUT));
    }
  }

  @Override
  public byte[] digest() throws StorageException {
    closeStreams();
    var checksum =
        host.expectSuccess(
            HostCommand.of("sha256sum", device()).withTimeout(LvmPlanStep.LONG_TIMEOUT));
    return HexFormat.of().parseHex(checksum.split(" ", 2)[0]);
  }

  /// Also runs on an interrupted thread, or the device would leak.
  @Override
  public void close() throws StorageException {
    try (var _ = DeferredInterrupt.begin();
        cleanup) {
      closeStreams();
    }
  }

  /// Removes the device if it exists. Retries while it is briefly open, as by udev.
  static void remove(HostCommandRunner host, String name) throws StorageException {
    var command = HostCommand.of("dmsetup", "remove", "--retry", WITHOUT_UDEV_TOO, name);
    var removed = host.run(command);
    if (!removed.succeeded() && host.run(HostCommand.of("dmsetup", "info", name)).succeeded()) {
      throw host.toFailure(command, removed);
    }
  }
}

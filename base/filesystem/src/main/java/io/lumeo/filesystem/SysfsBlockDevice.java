package io.lumeo.filesystem;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.DeviceNumber;
import io.lumeo.common.RetryWindow;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;

/// A block device of this host as sysfs describes it. Needs no privileges and no device node.
///
/// @param directory such as `/sys/class/block/loop0`
public record SysfsBlockDevice(Path directory) {

  private static final int READS = 0;
  private static final int WRITES = 4;
  private static final int IN_FLIGHT = 8;
  private static final int DISCARDS = 11;

  /// Finds a device by its node, or by the kernel's name if `/dev` lacks the node.
  ///
  /// @throws IOException if the node cannot be read
  public static SysfsBlockDevice of(Path device) throws IOException {
    return new SysfsBlockDevice(
        Files.exists(device)
            ? Path.of("/sys/dev/block", DeviceNumber.at(device).toString()).toRealPath()
            : Path.of("/sys/class/block").resolve(device.getFileName()));
  }

  /// Its `major:minor`.
  ///
  /// @throws IOException if it does not exist
  public String number() throws IOException {
    return attribute("dev");
  }

  /// Its current size.
  ///
  /// @throws IOException if it does not exist
  public long sizeBytes() throws IOException {
    return Long.parseLong(attribute("size")) * BlockDevice.SECTOR_BYTES;
  }

  /// A number that no other disk gets until the next boot; empty before Linux 5.15.
  ///
  /// @throws IOException if it cannot be read
  public Optional<Long> sequence() throws IOException {
    return Files.exists(directory.resolve("diskseq"))
        ? Optional.of(Long.valueOf(attribute("diskseq")))
        : Optional.empty();
  }

  /// The path in `/dev/mapper`, which `mount` records instead of `/dev/dm-N`.
  ///
  /// @throws IOException if the device disappears
  public Optional<String> mapperPath() throws IOException {
    return Files.exists(directory.resolve("dm"))
        ? Optional.of("/dev/mapper/" + attribute("dm/name"))
        : Optional.empty();
  }

  /// Blocks until the device [is stalled][#isStalledFor].
  ///
  /// @throws IOException if it is removed or the thread is interrupted
  public void awaitStall(Duration duration) throws IOException {
    while (!isStalledFor(duration)) {
      var _ = new RetryWindow(duration, duration.dividedBy(100)).awaitNextAttempt();
    }
  }

  /// Whether the device keeps requests in flight for this long without completing any. Returns as
  /// soon as it is idle or completes one. The fields are those of the kernel's
  /// `Documentation/block/stat.rst`.
  ///
  /// @throws IOException if it is removed or the thread is interrupted
  public boolean isStalledFor(Duration duration) throws IOException {
    var window = new RetryWindow(duration, duration.dividedBy(100));
    var completed = new HashSet<List<String>>();
    boolean isStalled;
    do {
      var stat = attribute("stat").split(" +", -1);
      completed.add(List.of(stat[READS], stat[WRITES], stat[DISCARDS]));
      isStalled = !stat[IN_FLIGHT].equals("0") && completed.size() == 1;
    } while (isStalled && window.awaitNextAttempt());
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("interrupted");
    }
    return isStalled;
  }

  /// The number of reads, writes and discards that it has completed.
  ///
  /// @throws IOException if it is removed
  public long completedRequests() throws IOException {
    var stat = attribute("stat").split(" +", -1);
    return Long.parseLong(stat[READS])
        + Long.parseLong(stat[WRITES])
        + Long.parseLong(stat[DISCARDS]);
  }

  /// The file of a loop device.
  Optional<String> backingFile() throws IOException {
    return Files.exists(directory.resolve("loop"))
        ? Optional.of(attribute("loop/backing_file"))
        : Optional.empty();
  }

  /// Whether it is `base`, or reaches it through partitions, device mapper, MD or loop devices.
  ///
  /// @throws IOException if a device disappears
  public boolean isStackedOn(SysfsBlockDevice base) throws IOException {
    if (number().equals(base.number())) {
      return true;
    }
    if (Files.exists(directory.resolve("partition"))) {
      return new SysfsBlockDevice(directory.resolve("..")).isStackedOn(base);
    }
    if (Files.exists(directory.resolve("loop"))) {
      var file = Path.of(attribute("loop/backing_file"));
      return file.startsWith("/dev") && !Files.isRegularFile(file) && of(file).isStackedOn(base);
    }
    try (var lower = Files.newDirectoryStream(directory.resolve("slaves"))) {
      for (var device : lower) {
        if (new SysfsBlockDevice(device).isStackedOn(base)) {
          return true;
        }
      }
    }
    return false;
  }

  private String attribute(String name) throws IOException {
    return Files.readString(directory.resolve(name)).strip();
  }
}

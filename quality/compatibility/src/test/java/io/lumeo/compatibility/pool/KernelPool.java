package io.lumeo.compatibility.pool;

import io.lumeo.testing.rig.UserModeLinuxGuest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// A pool activated by the kernel's dm-thin in a guest, on the same two files that Lumeo's engine
/// uses.
public final class KernelPool implements AutoCloseable {
  private static final int SECTOR_BYTES = 512;

  private final UserModeLinuxGuest guest;
  private final long blockBytes;
  private List<String> features = List.of();

  private KernelPool(UserModeLinuxGuest guest, long blockBytes) {
    this.guest = guest;
    this.blockBytes = blockBytes;
  }

  /// Boots a guest and activates the pool. A zeroed metadata file is formatted.
  public static KernelPool activate(Path metadata, Path data, long blockBytes) throws IOException {
    return activate(List.of(metadata, data), blockBytes, Files.size(data));
  }

  /// Activates the pool on the first `dataBytes` of the data file. Files after the first two become
  /// additional guest disks.
  static KernelPool activate(List<Path> disks, long blockBytes, long dataBytes) {
    var pool = new KernelPool(UserModeLinuxGuest.boot(disks), blockBytes);
    pool.create(dataBytes);
    return pool;
  }

  /// Deactivates the pool and activates it with these features, such as `read_only`.
  void reactivate(long dataBytes, String... wanted) {
    guest.run("dmsetup", "remove", "pool").expectSuccess();
    features = List.of(wanted);
    create(dataBytes);
  }

  private void create(long dataBytes) {
    guest.run("dmsetup", "create", "pool", "--table", table(dataBytes)).expectSuccess();
  }

  private String table(long dataBytes) {
    var parameters = new ArrayList<>(List.of(Integer.toString(features.size())));
    parameters.addAll(features);
    return "0 %d thin-pool %s %s %d 0 %s"
        .formatted(
            dataBytes / SECTOR_BYTES,
            guest.disk(0),
            guest.disk(1),
            blockBytes / SECTOR_BYTES,
            String.join(" ", parameters));
  }

  /// Gives the active pool more of the data file.
  void extendData(long newDataBytes) {
    reload(newDataBytes, features.toArray(String[]::new));
  }

  /// Reloads the active pool with a new data size and features.
  void reload(long newDataBytes, String... wanted) {
    features = List.of(wanted);
    guest.run("dmsetup", "suspend", "pool").expectSuccess();
    guest.run("dmsetup", "reload", "pool", "--table", table(newDataBytes)).expectSuccess();
    guest.run("dmsetup", "resume", "pool").expectSuccess();
  }

  UserModeLinuxGuest guest() {
    return guest;
  }

  void message(String message) {
    guest.run("dmsetup", "message", "pool", "0", message).expectSuccess();
  }

  /// Returns the status text after `0 <length> thin-pool`.
  public String statusLine() {
    return guest
        .run("dmsetup", "status", "pool")
        .expectSuccess()
        .stdout()
        .strip()
        .replaceFirst("^0 \\d+ thin-pool ", "");
  }

  /// Activates a thin device as `/dev/mapper/v<id>`.
  public void open(int id, long sizeBytes) {
    open(id, sizeBytes, "");
  }

  /// Activates a thin device with the given guest disk as its external origin.
  void openOverOrigin(int id, long sizeBytes, int disk) {
    open(id, sizeBytes, " " + guest.disk(disk));
  }

  private void open(int id, long sizeBytes, String origin) {
    guest
        .run(
            "dmsetup",
            "create",
            "v" + id,
            "--table",
            "0 %d thin /dev/mapper/pool %d%s".formatted(sizeBytes / SECTOR_BYTES, id, origin))
        .expectSuccess();
  }

  public void close(int id) {
    guest.run("dmsetup", "remove", "v" + id).expectSuccess();
  }

  /// Takes a snapshot of an open device.
  void snapshot(int id, int origin) {
    guest.run("dmsetup", "suspend", "v" + origin).expectSuccess();
    message("create_snap %d %d".formatted(id, origin));
    guest.run("dmsetup", "resume", "v" + origin).expectSuccess();
  }

  public String sha256(int id) {
    return guest.run("sha256sum", "/dev/mapper/v" + id).expectSuccess().stdout().split(" ", 2)[0];
  }

  /// Writes the host's file to an open device; offset in units of 512 bytes.
  public void write(int id, long offset, Path source) {
    guest
        .run(
            "dd",
            "if=" + source,
            "of=/dev/mapper/v" + id,
            "bs=64k",
            "seek=" + offset,
            "oflag=seek_bytes",
            "conv=notrunc,fsync",
            "status=none")
        .expectSuccess();
  }

  void discard(int id, long offset, long lengthBytes) {
    guest.run("blkdiscard", "-o", offset, "-l", lengthBytes, "/dev/mapper/v" + id).expectSuccess();
  }

  /// Deactivates the pool, whose devices must be closed, and powers the guest off.
  @Override
  public void close() {
    try (guest) {
      guest.run("dmsetup", "remove", "pool").expectSuccess();
    }
  }
}

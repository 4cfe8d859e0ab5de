package io.lumeo.host;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.block.StorageException;
import io.lumeo.common.BoundedProbes;
import io.lumeo.problem.RemedyAction;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// The record of a volume that is attached to this host, by a command or a plug-in. Its device and
/// mounts are not recorded, because the kernel knows them.
///
/// @param id the volume's UUID; other unique text if that is unknown. See also [#idOfCopy]
/// @param name the volume's stored name, or the name of its export if there are no credentials to
///   resolve it
/// @param snapshot `VOLUME@SNAPSHOT`; null for a volume, or if it is unknown
/// @param directory the real path of the directory of its pool or gateway; null if it has none
/// @param owner the user who owns that directory, and thus controls the device
/// @param decryption null to attach the volume's bytes as they are
@RecordBuilder
public record Attachment(
    String id,
    String name,
    @Nullable String snapshot,
    @Nullable String directory,
    @Nullable String owner,
    Purpose purpose,
    VolumeSource source,
    @JsonInclude(NON_NULL) @Nullable Decryption decryption)
    implements AttachmentRecordBuilder.With {
  /// Precedes the name of the record in the ID of an [#unreadable] attachment.
  static final String UNREADABLE = "unreadable/";

  private static final String COPY = "#copy-";
  private static final BoundedProbes DIRECTORY_PROBES = new BoundedProbes(Duration.ofSeconds(3));

  /// An attachment that does not decrypt.
  public Attachment(
      String id,
      String name,
      @Nullable String snapshot,
      @Nullable String directory,
      @Nullable String owner,
      Purpose purpose,
      VolumeSource source) {
    this(id, name, snapshot, directory, owner, purpose, source, null);
  }

  /// The use for which a volume is attached.
  public enum Purpose {
    /// A mount by the administrator. The attachment ends when it is unmounted.
    MOUNT,
    /// A plain block device, which shows exactly the volume's content.
    DEVICE,
    /// A file system that a plug-in or a running command mounts and releases.
    MANAGED_MOUNT
  }

  /// Creates a record with the real path and the owner of `directory`.
  public static Attachment of(
      String id,
      String name,
      @Nullable String snapshot,
      Optional<Path> directory,
      Purpose purpose,
      VolumeSource source)
      throws IOException {
    var real = directory.isPresent() ? directory.get().toRealPath() : null;
    return new Attachment(
        id,
        name,
        snapshot,
        real == null ? null : real.toString(),
        real == null ? null : Files.getOwner(real).getName(),
        purpose,
        source);
  }

  /// Stands in for a record that cannot be read. Its devices can be found and removed, but not
  /// reconnected.
  static Attachment unreadable(String recordName, Path file) {
    return new Attachment(
        UNREADABLE + recordName,
        file.toString(),
        null,
        null,
        null,
        Purpose.MOUNT,
        new VolumeSource("", false));
  }

  boolean isUnreadable() {
    return id.startsWith(UNREADABLE);
  }

  /// The ID of a volume whose UUID is taken by an attachment from a copy of its pool.
  static String idOfCopy(String uuid, Path directory) {
    return uuid
        + COPY
        + UUID.nameUUIDFromBytes(directory.toString().getBytes(StandardCharsets.UTF_8));
  }

  /// The UUID of its volume, which the copies of a pool share.
  public String volumeUuid() {
    return id.split(COPY, 2)[0];
  }

  /// The name for messages: `VOLUME@SNAPSHOT` instead of an alias.
  public String displayName() {
    return displayName(name, snapshot);
  }

  public static String displayName(String name, @Nullable String snapshot) {
    return snapshot == null || snapshot.endsWith("@" + name) ? name : snapshot;
  }

  /// Whether the journal is replayed into a temporary file, because the volume must not change.
  boolean hasOverlay() {
    return source.readOnly() && purpose != Purpose.DEVICE;
  }

  /// Whether the volume is its own device, without a [VolumeProxy].
  public boolean isOwnDevice() {
    return source.isDevice() && !hasOverlay() && !decrypts();
  }

  public boolean decrypts() {
    return decryption != null;
  }

  /// The record for attaching it once.
  Attachment pinned() throws IOException {
    return withSource(source.pinned());
  }

  Attachment decrypted(Decryption how) {
    return withDecryption(how);
  }

  /// As [#decrypted], but rejects a logical volume: LVM would resize and snapshot it without its
  /// proxy.
  ///
  /// @throws StorageException if it is a logical volume
  public Attachment decryptedVolume(Decryption how) throws StorageException {
    if (source.isDevice()) {
      throw new StorageException.Unsupported(
          "'%s' is decrypted by its host".formatted(displayName()),
          RemedyAction.UNLOCK_VOLUME
              .of(source.address().replaceFirst("^/dev/", ""), "FILE")
              .withInstruction("run '{command}', and mount the device that it names"));
    }
    return decrypted(how);
  }

  /// Whether its volume is a [RemoteVolume].
  boolean isRemote() {
    return source.remote() != null;
  }

  /// The user who must be serving its socket; null for any. Root may let any user serve its
  /// directory.
  @Nullable String serverUser() {
    return "root".equals(owner) ? null : owner;
  }

  /// Whether it was attached from this directory. Does not hang if its own directory does.
  public boolean isFrom(Path other) {
    var own = directory;
    return own != null
        && (own.equals(other.toAbsolutePath().toString())
            || DIRECTORY_PROBES
                .ask(List.of(own, other), () -> isSameFile(Path.of(own), other))
                .orElse(false));
  }

  /// Whether a volume with its UUID in this pool is its own. If its directory is gone, the pool has
  /// been moved rather than copied.
  boolean belongsTo(Path pool) {
    var own = directory;
    return own == null
        || isFrom(pool)
        || DIRECTORY_PROBES.ask(own, () -> Files.notExists(Path.of(own))).orElse(false);
  }

  private static boolean isSameFile(Path one, Path other) {
    try {
      return Files.isSameFile(one, other);
    } catch (IOException _) {
      return false; // the caller cannot reach one of them
    }
  }

  Attachment movedTo(@Nullable String directory, VolumeSource source) {
    return with().directory(directory).source(source).build();
  }
}

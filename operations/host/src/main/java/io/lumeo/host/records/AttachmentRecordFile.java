package io.lumeo.host.records;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The record of one attachment: a JSON object with the attachment's fields, and its [StackState]
/// in `stack`.
///
/// Each change replaces the file by a rename, so readers need no lock, and a killed writer leaves
/// the old record. Writers have a lock of their own that is never held during I/O to a device, so
/// that an abort can pass a command that hangs. Nothing is synced, because a reboot removes both
/// the devices and the records.
///
/// @param directory the attachment's private directory, which lies beside the file
public record AttachmentRecordFile(Path directory) {
  public static final String SUFFIX = ".json";

  private static final String STACK = "stack";

  /// Holds the state if the record is unreadable, so that the device can still be released.
  private static final String SPARE_STATE = "state";

  public Path path() {
    return Path.of(directory + SUFFIX);
  }

  /// Reads a file that any release may have written. Empty if it does not exist.
  public static <T> Optional<T> read(Path file, Class<T> type) throws IOException {
    return convert(readFields(file), type);
  }

  /// Reads the attachment's fields. Empty if the record does not exist.
  public <T> Optional<T> read(Class<T> type) throws IOException {
    return convert(fields(), type);
  }

  /// The current state. That of an unreadable record has only the changes since its damage.
  public StackState stack() {
    try {
      var fields = fields();
      return fields.isPresent() ? stackIn(fields.get()) : spareState();
    } catch (IOException _) {
      return spareState(); // the daemon and the doctor report the reason
    }
  }

  /// Writes a new record, which every user can read.
  public void create(Record attachment) throws IOException {
    var fields = JsonRecordMapper.fields(attachment);
    fields.put(STACK, StackState.INITIAL);
    try (var _ = lock("record-")) {
      write(path(), fields);
    }
  }

  /// Rewrites the record if it has an [earlier format][AttachmentRecordV1], as every change does.
  public void upgrade() throws IOException {
    if (readFields(path()).filter(fields -> !fields.containsKey(STACK)).isPresent()) {
      putAll(Map.of());
    }
  }

  /// Replaces the attachment's fields and keeps the state. Does nothing if the record is gone.
  public void replace(Record attachment) throws IOException {
    putAll(JsonRecordMapper.fields(attachment));
  }

  /// Changes the state atomically.
  ///
  /// @throws NoSuchFileException if the attachment has been removed
  public void update(UnaryOperator<StackState> change) throws IOException {
    try (var _ = lock("record-")) {
      if (!tryUpdate(change)) {
        write(directory.resolve(SPARE_STATE), JsonRecordMapper.fields(change.apply(spareState())));
      }
    }
  }

  /// Deletes the directory, and then the record. An interrupted call can be repeated.
  public void delete() throws IOException {
    try (var _ = lock("record-")) {
      if (Files.exists(directory)) {
        try (var files = Files.list(directory)) {
          for (var file : files.toList()) {
            Files.deleteIfExists(file);
          }
        }
        Files.delete(directory);
      }
      Files.deleteIfExists(path());
    }
  }

  /// Takes one of the attachment's locks. Attachments share a fixed number of lock files, so that
  /// none has to be deleted.
  public Closeable lock(String prefix) throws IOException {
    var locks = Files.createDirectories(Path.of(directory.getParent() + ".locks"));
    return LockFile.acquire(
        locks.resolve(prefix + String.valueOf(directory.getFileName()).substring(0, 3)));
  }

  private void putAll(Map<String, @Nullable Object> changed) throws IOException {
    try (var _ = lock("record-")) {
      var fields = fields().orElse(null);
      if (fields != null) {
        fields.putAll(changed);
        write(path(), fields);
      }
    }
  }

  /// Returns false if the record is missing or unreadable.
  private boolean tryUpdate(UnaryOperator<StackState> change) throws IOException {
    try {
      var fields = fields().orElse(null);
      if (fields != null) {
        fields.put(STACK, change.apply(stackIn(fields)));
        write(path(), fields);
      }
      return fields != null;
    } catch (InvalidJsonException
        | StorageException.Damaged
        | StorageException.Unsupported unreadable) {
      return false; // its device must still be released
    }
  }

  private StackState spareState() {
    try {
      return read(directory.resolve(SPARE_STATE), StackState.class).orElse(StackState.INITIAL);
    } catch (IOException _) {
      return StackState.INITIAL; // the caller is not root
    }
  }

  /// The fields of the record, in the current format.
  private Optional<Map<String, @Nullable Object>> fields() throws IOException {
    var fields = readFields(path());
    if (fields.isPresent() && !fields.get().containsKey(STACK)) {
      AttachmentRecordV1.upgrade(fields.get(), directory);
    }
    return fields;
  }

  private static StackState stackIn(Map<String, @Nullable Object> fields)
      throws InvalidJsonException {
    return JsonRecordMapper.fromTreeOfAnyRelease(fields.get(STACK), StackState.class);
  }

  private static <T> Optional<T> convert(
      Optional<Map<String, @Nullable Object>> fields, Class<T> type) throws InvalidJsonException {
    return fields.isEmpty()
        ? Optional.empty()
        : Optional.of(JsonRecordMapper.fromTreeOfAnyRelease(fields.get(), type));
  }

  private static Optional<Map<String, @Nullable Object>> readFields(Path file) throws IOException {
    try {
      if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
        throw new StorageException.Damaged("it is not a regular file");
      }
      if (!(Json.read(Files.readAllBytes(file)) instanceof Map<?, ?> tree)) {
        throw new InvalidJsonException("expected a JSON object");
      }
      var fields = new LinkedHashMap<String, @Nullable Object>();
      tree.forEach((name, value) -> fields.put(String.valueOf(name), value));
      return Optional.of(fields);
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  private void write(Path file, Map<String, @Nullable Object> fields) throws IOException {
    var draft = Files.write(directory.resolve("record"), Json.write(fields));
    Files.setPosixFilePermissions(
        draft, PosixFilePermissions.fromString(TrustedDirectory.READABLE));
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
  }
}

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
/// in `stack`. The state of a record without that field is in [LegacyFlagFiles].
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

  public Path path() {
    return Path.of(directory + SUFFIX);
  }

  /// Reads a file that any release may have written. Empty if it does not exist.
  public static <T> Optional<T> read(Path file, Class<T> type) throws IOException {
    var fields = readFields(file);
    return fields.isEmpty()
        ? Optional.empty()
        : Optional.of(JsonRecordMapper.fromTreeOfAnyRelease(fields.get(), type));
  }

  /// The current state. That of an unreadable record is incomplete.
  public StackState stack() {
    try {
      return stackIn(readFields(path()).orElse(Map.of())).orElseGet(flags()::read);
    } catch (IOException _) {
      return flags().read(); // the daemon and the doctor report the reason
    }
  }

  /// Whether it exists, and release 0.3.0 can read it.
  public boolean isLegacy() throws IOException {
    return readFields(path()).filter(fields -> !fields.containsKey(STACK)).isPresent();
  }

  /// Writes a new record, which every user can read.
  ///
  /// @param isLegacy whether release 0.3.0 must be able to use it
  public void create(Record attachment, boolean isLegacy) throws IOException {
    var fields = JsonRecordMapper.fields(attachment);
    if (!isLegacy) {
      fields.put(STACK, StackState.INITIAL);
    }
    try (var _ = lock("record-")) {
      write(fields);
    }
  }

  /// Replaces the attachment's fields and keeps the state. Does nothing if the record is gone.
  public void replace(Record attachment) throws IOException {
    try (var _ = lock("record-")) {
      var fields = readFields(path()).orElse(null);
      if (fields != null) {
        fields.putAll(JsonRecordMapper.fields(attachment));
        write(fields);
      }
    }
  }

  /// Changes the state atomically.
  ///
  /// @throws NoSuchFileException if the attachment has been removed
  public void update(UnaryOperator<StackState> change) throws IOException {
    try (var _ = lock("record-")) {
      if (!tryUpdate(change)) {
        flags().write(change.apply(flags().read()));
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

  /// Returns false if the record has no usable state.
  private boolean tryUpdate(UnaryOperator<StackState> change) throws IOException {
    try {
      var fields = readFields(path()).orElseGet(LinkedHashMap::new);
      var state = stackIn(fields);
      if (state.isPresent()) {
        fields.put(STACK, change.apply(state.get()));
        write(fields);
      }
      return state.isPresent();
    } catch (InvalidJsonException | StorageException.Damaged unreadable) {
      return false; // its device must still be released
    }
  }

  private static Optional<StackState> stackIn(Map<String, @Nullable Object> fields)
      throws InvalidJsonException {
    return fields.containsKey(STACK)
        ? Optional.of(JsonRecordMapper.fromTreeOfAnyRelease(fields.get(STACK), StackState.class))
        : Optional.empty();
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

  private void write(Map<String, @Nullable Object> fields) throws IOException {
    var draft = Files.write(directory.resolve("record"), Json.write(fields));
    Files.setPosixFilePermissions(
        draft, PosixFilePermissions.fromString(TrustedDirectory.READABLE));
    Files.move(draft, path(), StandardCopyOption.ATOMIC_MOVE);
  }

  private LegacyFlagFiles flags() {
    return new LegacyFlagFiles(directory);
  }
}

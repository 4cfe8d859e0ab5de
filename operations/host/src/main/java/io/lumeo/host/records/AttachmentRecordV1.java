package io.lumeo.host.records;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.host.records.StackState.Link;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Converts an attachment's record without `stack`, whose state is a set of empty files in the
/// attachment's directory. Releases 0.2.0 and 0.3.0 wrote these, and 0.4.0 beside one of theirs.
/// Frozen.
///
/// The empty files stay until the attachment ends, because a reader may have seen the old record.
final class AttachmentRecordV1 {
  private AttachmentRecordV1() {}

  /// Adds the state to the fields of a record. Only root sees the files that it is read from.
  ///
  /// @throws StorageException.Unsupported if it opens an NBD export by a generation, as 0.2.0 did
  static void upgrade(Map<String, @Nullable Object> fields, Path directory)
      throws StorageException {
    if (Json.at(fields, "source", "generation") != null
        && Json.at(fields, "source", "address") instanceof String address
        && !address.startsWith("/")) {
      throw new StorageException.Unsupported("it names an export that no server offers any more");
    }
    var link =
        has(directory, "aborted")
            ? Link.ABORTED
            : has(directory, "resuming") ? Link.RESUMING : Link.CONNECTED;
    var state =
        new StackState(
            has(directory, "direct"), has(directory, "dm-crypt"), has(directory, "watched"), link);
    fields.put("stack", JsonRecordMapper.fields(state));
  }

  private static boolean has(Path directory, String flag) {
    return Files.exists(directory.resolve(flag));
  }
}

package io.lumeo.host.records;

import io.lumeo.host.records.StackState.Link;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A [StackState] as the empty files that the processes of release 0.3.0 read and write. They
/// reject a record with another field.
record LegacyFlagFiles(Path directory) {
  private static final String DIRECT = "direct";
  private static final String DM_CRYPT = "dm-crypt";
  private static final String RELEASING = "watched";
  private static final String ABORTED = "aborted";
  private static final String RESUMING = "resuming";

  StackState read() {
    var link = has(ABORTED) ? Link.ABORTED : has(RESUMING) ? Link.RESUMING : Link.CONNECTED;
    return new StackState(has(DIRECT), has(DM_CRYPT), has(RELEASING), link);
  }

  /// Removes no flag but `resuming`, because 0.3.0 sets them without the record's lock.
  void write(StackState state) throws IOException {
    setIf(state.dmCrypt(), DM_CRYPT);
    setIf(state.direct(), DIRECT);
    setIf(state.releasing(), RELEASING);
    setIf(state.isAborted(), ABORTED);
    setIf(state.link() == Link.RESUMING, RESUMING);
    if (state.link() == Link.CONNECTED) {
      Files.deleteIfExists(directory.resolve(RESUMING));
    }
  }

  private boolean has(String flag) {
    return Files.exists(directory.resolve(flag));
  }

  private void setIf(boolean condition, String flag) throws IOException {
    if (condition) {
      Files.writeString(directory.resolve(flag), "");
    }
  }
}

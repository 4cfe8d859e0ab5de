package io.lumeo.block.aio;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The outcome of an asynchronous read or write. Unless it is done or final, the caller repeats the
/// request with a blocking call, which waits for what is missing, and repairs or reports an error.
///
/// @param failure null if it is done or declined; otherwise any part may have been transferred
/// @param isFinal whether the device has already tried all that a blocking call would
public record IoResult(boolean isDone, @Nullable IOException failure, boolean isFinal) {
  /// All bytes were transferred.
  public static final IoResult DONE = new IoResult(true, null, true);

  /// The request needs a blocking call.
  public static final IoResult DECLINED = new IoResult(false, null, false);

  /// A transfer that does not block.
  @FunctionalInterface
  public interface Attempt {
    /// Transfers the bytes, or returns false.
    boolean run() throws IOException;
  }

  public static IoResult failed(IOException failure) {
    return new IoResult(false, failure, false);
  }

  public static IoResult failedFinally(IOException failure) {
    return new IoResult(false, failure, true);
  }

  /// Runs an attempt, and returns its outcome.
  public static IoResult of(Attempt attempt) {
    try {
      return attempt.run() ? DONE : DECLINED;
    } catch (IOException e) {
      return failed(e);
    } catch (OutOfMemoryError _) {
      return DECLINED; // the request must still release its locks
    }
  }

  /// Returns whether the request needs a blocking call.
  ///
  /// @throws IOException its failure, if that is final
  public boolean needsRepeat() throws IOException {
    if (isFinal && failure != null) {
      throw failure;
    }
    return !isDone;
  }

  public boolean isDeclined() {
    return !isDone && failure == null;
  }
}

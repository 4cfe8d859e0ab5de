package io.lumeo.block.aio;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The outcome of an asynchronous read or write. Unless it is done, the caller repeats the request
/// with a blocking call, which waits for what is missing, and repairs or reports an error.
///
/// @param failure null if it is done or declined; otherwise any part may have been transferred
public record IoResult(boolean isDone, @Nullable IOException failure) {
  /// All bytes were transferred.
  public static final IoResult DONE = new IoResult(true, null);

  /// The request needs a blocking call.
  public static final IoResult DECLINED = new IoResult(false, null);

  /// A transfer that does not block.
  @FunctionalInterface
  public interface Attempt {
    /// Transfers the bytes, or returns false.
    boolean run() throws IOException;
  }

  public static IoResult failed(IOException failure) {
    return new IoResult(false, failure);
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

  public boolean isDeclined() {
    return !isDone && failure == null;
  }
}

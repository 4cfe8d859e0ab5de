package io.lumeo.cluster.protocol;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemDescribingException;
import io.lumeo.problem.Remedy;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/// The failure of a cluster request. The message names the object, the cause and the remedy.
public final class ClusterException extends IOException implements ProblemDescribingException {
  private static final long serialVersionUID = 1;

  /// A machine-readable error code.
  public enum Code {
    /// No reply arrived; the request may or may not have been executed.
    UNREACHABLE,
    /// This master is not, or no longer, the leader; a change may or may not have been committed.
    NOT_LEADER,
    /// Temporarily unavailable; retry later.
    BUSY,
    /// The sender's lease has ended.
    LEASE_LOST,
    /// A newer generation or command has superseded the one in the request.
    STALE,
    /// The replica has no write session in this generation, as after a restart.
    NO_SESSION,
    /// The replica is missing earlier writes; resend them.
    OUT_OF_ORDER,
    NOT_FOUND,
    ALREADY_EXISTS,
    INVALID,
    /// A safety check rejected the request.
    REFUSED,
    DENIED,
    NO_SPACE,
    /// A checksum does not match.
    DAMAGED,
    /// A disk has failed.
    FAILED
  }

  private final Code code;
  private final transient Problem problem;
  private final @Nullable String leader;

  public ClusterException(Code code, String message, Remedy... remedies) {
    this(code, message, null, List.of(remedies));
  }

  /// Creates an exception with a leader hint.
  ///
  /// @param leader for `NOT_LEADER`, the address of the presumed leader
  public ClusterException(Code code, String message, @Nullable String leader) {
    this(code, message, leader, List.of());
  }

  /// Creates an exception from all fields of an error reply.
  public ClusterException(
      Code code, String message, @Nullable String leader, List<Remedy> remedies) {
    super(Remedy.appendTo(message, remedies));
    this.problem = Problem.of(problemCode(code), "", message).withRemedies(remedies);
    this.code = code;
    this.leader = leader;
  }

  /// Converts the failure of a future to a protocol error.
  ///
  /// @throws IllegalStateException if the cause is not an [IOException], which indicates a bug
  public static ClusterException of(Throwable thrown) {
    var cause = thrown;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    var message = String.valueOf(cause.getMessage());
    return switch (cause) {
      case ClusterException known -> known;
      case StorageException.OutOfSpace _ -> new ClusterException(Code.NO_SPACE, message);
      case StorageException.Damaged _ -> new ClusterException(Code.DAMAGED, message);
      case StorageException.NotFound _ -> new ClusterException(Code.NOT_FOUND, message);
      case IOException _ -> new ClusterException(Code.FAILED, message);
      default ->
          throw new IllegalStateException("request failed with an unexpected exception", cause);
    };
  }

  /// Returns a future that has failed with the given error.
  public static <T> CompletableFuture<T> failure(Code code, String message, Remedy... remedies) {
    return CompletableFuture.failedFuture(new ClusterException(code, message, remedies));
  }

  @Override
  public Problem problem() {
    return problem;
  }

  public Code code() {
    return code;
  }

  public @Nullable String leader() {
    return leader;
  }

  /// Omits the stack trace to save time: these exceptions are expected replies, not bugs.
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }

  private static ProblemCode problemCode(Code code) {
    return switch (code) {
      case UNREACHABLE, NOT_LEADER -> ProblemCode.FAILED;
      case BUSY, LEASE_LOST -> ProblemCode.BUSY;
      case STALE -> ProblemCode.MOVED;
      case NOT_FOUND -> ProblemCode.NOT_FOUND;
      case ALREADY_EXISTS -> ProblemCode.ALREADY_EXISTS;
      case INVALID -> ProblemCode.INVALID_ARGUMENT;
      case REFUSED -> ProblemCode.REFUSED;
      case DENIED -> ProblemCode.DENIED;
      case NO_SPACE -> ProblemCode.OUT_OF_SPACE;
      case DAMAGED -> ProblemCode.DAMAGED;
      case NO_SESSION, OUT_OF_ORDER, FAILED -> ProblemCode.COMMAND_FAILED;
    };
  }
}

package io.lumeo.cluster.protocol;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemSource;
import io.lumeo.problem.Remedy;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/// Why a request failed. The message says what happened, to what, why, and what to do.
public final class ClusterException extends IOException implements ProblemSource {
  private static final long serialVersionUID = 1;

  /// What a program can act on.
  public enum Code {
    /// No answer; the request may or may not have been carried out.
    UNREACHABLE,
    /// This master does not lead, or stopped leading; a change may or may not have been committed.
    NOT_LEADER,
    /// Not now; ask again.
    BUSY,
    /// The sender's lease has ended.
    LEASE_LOST,
    /// A newer generation or decision has superseded the one in the request.
    STALE,
    /// The replica has no write session in this generation, as after a restart.
    NO_SESSION,
    /// The replica has not got the writes before this request; send them again.
    OUT_OF_ORDER,
    NOT_FOUND,
    ALREADY_EXISTS,
    INVALID,
    /// A guard forbids it.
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

  /// Creates one with a hint.
  ///
  /// @param leader with `NOT_LEADER`, the address of the master that is believed to lead
  public ClusterException(Code code, String message, @Nullable String leader) {
    this(code, message, leader, List.of());
  }

  /// Creates one from all fields of a failure reply.
  public ClusterException(
      Code code, String message, @Nullable String leader, List<Remedy> remedies) {
    super(Remedy.appendTo(message, remedies));
    this.problem = Problem.of(problemCode(code), "", message).withRemedies(remedies);
    this.code = code;
    this.leader = leader;
  }

  /// What a future failed with, in the terms of the protocol.
  ///
  /// @throws IllegalStateException if it is no [IOException], and so a bug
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
      default -> throw new IllegalStateException("a request failed in a way that it cannot", cause);
    };
  }

  /// A future that has failed with such an exception.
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

  /// These are answers, not bugs: a stack trace would only cost time.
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

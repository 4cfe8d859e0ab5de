package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.storage.InvalidJson;
import io.lumeo.storage.Records;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.io.InterruptedIOException;
import org.jspecify.annotations.Nullable;

/// An error response: RFC 9457, `application/problem+json`.
///
/// @param type `urn:lumeo:problem:<kind>`; the kind is what a program decides on
/// @param title the kind in words
/// @param status the HTTP status
/// @param detail one line: what happened, to what, why, what to do
public record Problem(String type, String title, int status, String detail) {
  static final String MEDIA_TYPE = "application/problem+json";
  private static final String TYPE_PREFIX = "urn:lumeo:problem:";

  /// The kinds of problem there are, with their HTTP status.
  public enum Kind {
    OUT_OF_RANGE(400, "Outside the device"),
    INVALID_ARGUMENT(400, "Not acceptable"),
    NOT_FOUND(404, "Not found"),
    ALREADY_EXISTS(409, "Exists already"),
    BUSY(409, "In use"),
    DENIED(403, "Not permitted"),
    READ_ONLY(409, "Takes no writes"),
    UNSUPPORTED(422, "Not possible here"),
    REFUSED(422, "Refused by a guard"),
    MOVED(409, "The pool has changed"),
    COMMAND_FAILED(503, "The system failed at it"),
    PARTIAL(503, "Done in part"),
    OUT_OF_SPACE(507, "Out of space"),
    DAMAGED(500, "Damaged"),
    FAILED(503, "Failed or closed"),
    IO_ERROR(500, "Input or output failed"),
    INTERNAL(500, "A fault in Lumeo"),
    UNAUTHORIZED(401, "Not logged in"),
    FOREIGN_HOST(421, "Not our host name"),
    METHOD_NOT_ALLOWED(405, "Method not allowed"),
    UNSUPPORTED_MEDIA_TYPE(415, "Not JSON"),
    TOO_LARGE(413, "The body is too large"),
    TOO_MANY(429, "Too many attempts"),
    DEADLINE_EXCEEDED(503, "It took too long"),
    STILL_RUNNING(504, "Not done yet"),
    PROVIDER_UNAVAILABLE(502, "The provider cannot be asked"),
    CHANGED(412, "Changed by somebody else"),
    KEY_REUSED(422, "The key belongs to another request"),
    BAD_REQUEST(400, "Not an HTTP request we understand");

    private final int status;
    private final String title;

    Kind(int status, String title) {
      this.status = status;
      this.title = title;
    }

    public int status() {
      return status;
    }
  }

  public static Problem of(Kind kind, String detail) {
    return new Problem(TYPE_PREFIX + Records.word(kind), kind.title, kind.status, detail);
  }

  /// Converts a failure to a problem. The text of internal errors is not shown: it belongs in the
  /// log.
  static Problem of(Throwable failure) {
    return switch (failure) {
      case HttpProblem refused -> refused.problem();
      case StorageException known -> of(kind(known), line(known));
      case InvalidJson e -> of(Kind.INVALID_ARGUMENT, line(e));
      case IOException e -> of(Kind.IO_ERROR, line(e));
      default -> of(Kind.INTERNAL, "the request failed unexpectedly; the server's log says how");
    };
  }

  /// What a resource throws for a failure of a system: the same status on every system.
  public static IOException exception(StorageFailure failure) {
    var detail = failure.getMessage();
    var kind =
        switch (failure) {
          case StorageFailure.AlreadyExists _ -> Kind.ALREADY_EXISTS;
          case StorageFailure.InvalidArgument _ -> Kind.INVALID_ARGUMENT;
          case StorageFailure.ReadOnly _ -> Kind.READ_ONLY;
          case StorageFailure.Refused _ -> Kind.REFUSED;
          case StorageFailure.Unsupported _ -> Kind.UNSUPPORTED;
          case StorageFailure.NotFound _ -> Kind.NOT_FOUND;
          case StorageFailure.Busy _ -> Kind.BUSY;
          case StorageFailure.Moved _ -> Kind.MOVED;
          case StorageFailure.OutOfSpace _ -> Kind.OUT_OF_SPACE;
          case StorageFailure.Denied _ -> Kind.DENIED;
          case StorageFailure.Damaged _ -> Kind.DAMAGED;
          case StorageFailure.CommandFailed _ -> Kind.COMMAND_FAILED;
          case StorageFailure.Partial _ -> Kind.PARTIAL;
          case StorageFailure.TimedOut _,
              StorageFailure.Unreachable _,
              StorageFailure.Cancelled _ ->
              Kind.FAILED;
        };
    // Tasks tell a stop from a failure by this type.
    return failure instanceof StorageFailure.Cancelled
        ? new InterruptedIOException(detail)
        : new HttpProblem(kind, detail);
  }

  /// The kind of a failure that is not a system's: of accounts, of the configuration, of a request.
  private static Kind kind(StorageException failure) {
    return switch (failure) {
      case StorageException.OutOfRange _ -> Kind.OUT_OF_RANGE;
      case StorageException.OutOfSpace _ -> Kind.OUT_OF_SPACE;
      case StorageException.ReadOnly _ -> Kind.READ_ONLY;
      case StorageException.InvalidArgument _ -> Kind.INVALID_ARGUMENT;
      case StorageException.NotFound _ -> Kind.NOT_FOUND;
      case StorageException.AlreadyExists _ -> Kind.ALREADY_EXISTS;
      case StorageException.Busy _ -> Kind.BUSY;
      case StorageException.Denied _ -> Kind.DENIED;
      case StorageException.Damaged _ -> Kind.DAMAGED;
      case StorageException.Unsupported _ -> Kind.UNSUPPORTED;
      case StorageException.Failed _ -> Kind.FAILED;
    };
  }

  /// The failure again, at the client: the reverse of [#exception].
  public StorageFailure toFailure() {
    return switch (kindOrNull()) {
      case NOT_FOUND -> new StorageFailure.NotFound(detail);
      case ALREADY_EXISTS -> new StorageFailure.AlreadyExists(detail);
      case BUSY, TOO_MANY -> new StorageFailure.Busy(detail);
      case MOVED, CHANGED -> new StorageFailure.Moved(detail);
      case DENIED, UNAUTHORIZED -> new StorageFailure.Denied(detail);
      case READ_ONLY -> new StorageFailure.ReadOnly(detail);
      case REFUSED -> new StorageFailure.Refused(detail);
      case UNSUPPORTED -> new StorageFailure.Unsupported(detail);
      case OUT_OF_SPACE -> new StorageFailure.OutOfSpace(detail, 0);
      case DAMAGED -> new StorageFailure.Damaged(detail, new IOException(title));
      case PARTIAL -> new StorageFailure.Partial(detail, new IOException(title));
      case FAILED -> new StorageFailure.Unreachable(detail);
      case STILL_RUNNING, DEADLINE_EXCEEDED -> new StorageFailure.TimedOut(detail);
      case OUT_OF_RANGE, INVALID_ARGUMENT, TOO_LARGE -> new StorageFailure.InvalidArgument(detail);
      case COMMAND_FAILED,
          IO_ERROR,
          INTERNAL,
          FOREIGN_HOST,
          METHOD_NOT_ALLOWED,
          UNSUPPORTED_MEDIA_TYPE,
          PROVIDER_UNAVAILABLE,
          KEY_REUSED,
          BAD_REQUEST ->
          new StorageFailure.CommandFailed(detail);
      case null ->
          new StorageFailure.CommandFailed("the server answered %d: %s".formatted(status, detail));
    };
  }

  private @Nullable Kind kindOrNull() {
    for (var kind : Kind.values()) {
      if (type.equals(TYPE_PREFIX + Records.word(kind))) {
        return kind;
      }
    }
    return null;
  }

  private static String line(IOException failure) {
    var message = failure.getMessage();
    return message == null ? failure.getClass().getSimpleName() : message;
  }
}

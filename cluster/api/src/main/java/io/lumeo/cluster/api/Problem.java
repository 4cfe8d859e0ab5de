package io.lumeo.cluster.api;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemSource;
import io.lumeo.storage.InvalidJson;
import java.io.IOException;

/// The body of an error response, as RFC 9457 has it.
///
/// @param detail one line: what happened, to what, why, what to do
record Problem(String title, int status, String detail, ProblemCode code) {
  static final String MEDIA_TYPE = "application/problem+json";

  static Reply reply(int status, String detail) {
    var code =
        switch (status) {
          case 400 -> ProblemCode.BAD_REQUEST;
          case 403 -> ProblemCode.DENIED;
          case 404 -> ProblemCode.NOT_FOUND;
          case 405 -> ProblemCode.METHOD_NOT_ALLOWED;
          case 416 -> ProblemCode.OUT_OF_RANGE;
          case 503 -> ProblemCode.FAILED;
          default -> ProblemCode.INTERNAL;
        };
    return reply(status, detail, code);
  }

  private static Reply reply(int status, String detail, ProblemCode code) {
    return Reply.json(new Problem(reason(status), status, detail, code))
        .withStatus(status)
        .withHeader("Content-Type", MEDIA_TYPE);
  }

  static Reply reply(IOException failure) {
    int status =
        switch (failure) {
          case ClusterException known -> status(known.code());
          case StorageException known -> status(known);
          case InvalidJson _ -> 400;
          default -> 500;
        };
    var code = ProblemSource.problemOf(failure).code();
    return reply(status, String.valueOf(failure.getMessage()), code);
  }

  /// The reason phrase of a status, which HTTP allows to be empty.
  static String reason(int status) {
    return switch (status) {
      case 200 -> "OK";
      case 206 -> "Partial Content";
      case 307 -> "Temporary Redirect";
      case 400 -> "Bad Request";
      case 403 -> "Forbidden";
      case 404 -> "Not Found";
      case 405 -> "Method Not Allowed";
      case 409 -> "Conflict";
      case 416 -> "Range Not Satisfiable";
      case 422 -> "Unprocessable Content";
      case 500 -> "Internal Server Error";
      case 503 -> "Service Unavailable";
      case 507 -> "Insufficient Storage";
      default -> "";
    };
  }

  private static int status(ClusterException.Code code) {
    return switch (code) {
      case INVALID -> 400;
      case DENIED -> 403;
      case NOT_FOUND -> 404;
      case ALREADY_EXISTS, BUSY, LEASE_LOST, STALE, NO_SESSION, OUT_OF_ORDER -> 409;
      case REFUSED -> 422;
      case DAMAGED -> 500;
      case UNREACHABLE, NOT_LEADER, FAILED -> 503;
      case NO_SPACE -> 507;
    };
  }

  private static int status(StorageException failure) {
    return switch (failure) {
      case StorageException.InvalidArgument _, StorageException.OutOfRange _ -> 400;
      case StorageException.Denied _ -> 403;
      case StorageException.NotFound _ -> 404;
      case StorageException.AlreadyExists _, StorageException.Busy _, StorageException.ReadOnly _ ->
          409;
      case StorageException.Unsupported _ -> 422;
      case StorageException.Damaged _ -> 500;
      case StorageException.Failed _ -> 503;
      case StorageException.OutOfSpace _ -> 507;
    };
  }
}

package io.lumeo.http;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.problem.Message;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.ProblemDescribingException;
import io.lumeo.problem.Remedy;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// An error response: RFC 9457, `application/problem+json`.
///
/// @param type `urn:lumeo:problem:<code>`
/// @param title the title of the code
/// @param status the HTTP status
/// @param detail a one-line message with the cause and the remedies
/// @param code the machine-readable error code
/// @param reason the detail without the text of the remedies
/// @param messages the reason and then each remedy, for translation; null if the reason has no
///   template
@RecordBuilder
public record ErrorResponse(
    String type,
    String title,
    int status,
    String detail,
    ProblemCode code,
    String reason,
    List<Remedy> remedies,
    @JsonInclude(NON_NULL) @Nullable List<Message> messages)
    implements ErrorResponseRecordBuilder.With {
  public static final String MEDIA_TYPE = "application/problem+json";
  private static final String TYPE_PREFIX = "urn:lumeo:problem:";

  public static ErrorResponse of(ProblemCode code, String detail) {
    return of(Problem.of(code, "", detail));
  }

  public static ErrorResponse of(Problem problem) {
    return of(problem, Message.verbatim(problem.detail()));
  }

  private static ErrorResponse of(Problem problem, Message reason) {
    var code = problem.code();
    return new ErrorResponse(
        TYPE_PREFIX + code.id(),
        problem.title(),
        statusOf(code),
        problem.message(),
        code,
        problem.detail(),
        problem.remedies(),
        reason.template() == null
            ? null
            : Stream.concat(Stream.of(reason), problem.remedies().stream().map(Remedy::message))
                .toList());
  }

  /// Converts a failure. The text of internal errors is not shown: it belongs in the log.
  public static ErrorResponse of(Throwable failure) {
    return switch (failure) {
      case ProblemDescribingException known -> of(known.problem(), known.reason());

      case IOException e -> of(ProblemDescribingException.problemOf(e));
      default -> of(ProblemCode.INTERNAL, "internal server error; see the server's log");
    };
  }

  /// The HTTP status of an error code.
  public static int statusOf(ProblemCode code) {
    return switch (code) {
      case OUT_OF_RANGE, INVALID_ARGUMENT, BAD_REQUEST -> 400;
      case UNAUTHORIZED -> 401;
      case DENIED -> 403;
      case NOT_FOUND -> 404;
      case METHOD_NOT_ALLOWED -> 405;
      case ALREADY_EXISTS, BUSY, READ_ONLY, MOVED -> 409;
      case CHANGED -> 412;
      case TOO_LARGE -> 413;
      case UNSUPPORTED_MEDIA_TYPE -> 415;
      case FOREIGN_HOST -> 421;
      case UNSUPPORTED, REFUSED, KEY_REUSED -> 422;
      case TOO_MANY -> 429;
      case PROVIDER_UNAVAILABLE -> 502;
      case COMMAND_FAILED, PARTIAL, FAILED, DEADLINE_EXCEEDED -> 503;
      case STILL_RUNNING -> 504;
      case OUT_OF_SPACE -> 507;
      default -> 500;
    };
  }
}

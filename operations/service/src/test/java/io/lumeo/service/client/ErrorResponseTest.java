package io.lumeo.service.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.ErrorResponse;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ErrorResponseTest {
  static Stream<Arguments> failures() {
    return Stream.of(
        Arguments.of(new StorageException.NotFound("m", RemedyAction.LIST_VOLUMES.of()), 404),
        Arguments.of(new StorageException.AlreadyExists("m"), 409),
        Arguments.of(new StorageException.Busy("m"), 409),
        Arguments.of(new StorageException.StalePlan("m"), 409),
        Arguments.of(new StorageException.ReadOnly("m"), 409),
        Arguments.of(new StorageException.Refused("m"), 422),
        Arguments.of(new StorageException.Unsupported("m"), 422),
        Arguments.of(new StorageException.Denied("m"), 403),
        Arguments.of(new StorageException.OutOfSpace("m"), 507),
        Arguments.of(new StorageException.InvalidArgument("m"), 400),
        Arguments.of(new StorageException.Damaged("m", new IOException()), 500),
        Arguments.of(new StorageException.PartiallyApplied("m", new IOException()), 503),
        Arguments.of(new StorageException.CommandFailed("m"), 503),
        Arguments.of(new StorageException.Unavailable("m"), 503));
  }

  @ParameterizedTest
  @MethodSource("failures")
  void failuresSurviveARoundTrip(StorageException failure, int status) {
    var problem = ErrorResponse.of(failure);

    assertThat(problem.status()).isEqualTo(status);
    assertThat(problem.code()).isEqualTo(failure.problem().code());
    assertThat(ErrorResponseConverter.toFailure(problem).problem()).isEqualTo(failure.problem());
    assertThat(ErrorResponseConverter.toFailure(problem))
        .hasSameClassAs(failure)
        .hasMessage(failure.getMessage());
  }

  @Test
  void internalErrorsHideTheirDetails() {
    var problem = ErrorResponse.of(new IllegalStateException("secret"));

    assertThat(problem.status()).isEqualTo(500);
    assertThat(problem.detail()).doesNotContain("secret");
  }

  @Test
  void aCodeFromANewerServerIsStillAFailure() throws IOException {
    assertThat(
            ErrorResponseConverter.toFailure(
                JsonRecordMapper.fromTree(
                    Map.of(
                        "type",
                        "urn:lumeo:problem:new",
                        "title",
                        "New",
                        "status",
                        418L,
                        "detail",
                        "d",
                        "code",
                        "new",
                        "reason",
                        "d"),
                    ErrorResponse.class)))
        .isInstanceOf(StorageException.CommandFailed.class)
        .hasMessage("the server returned 418: d");
  }
}

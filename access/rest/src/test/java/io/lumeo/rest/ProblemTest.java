package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ProblemTest {
  static Stream<Arguments> failures() {
    return Stream.of(
        Arguments.of(new StorageFailure.NotFound("m"), 404),
        Arguments.of(new StorageFailure.AlreadyExists("m"), 409),
        Arguments.of(new StorageFailure.Busy("m"), 409),
        Arguments.of(new StorageFailure.Moved("m"), 409),
        Arguments.of(new StorageFailure.ReadOnly("m"), 409),
        Arguments.of(new StorageFailure.Refused("m"), 422),
        Arguments.of(new StorageFailure.Unsupported("m"), 422),
        Arguments.of(new StorageFailure.Denied("m"), 403),
        Arguments.of(new StorageFailure.OutOfSpace("m", 0), 507),
        Arguments.of(new StorageFailure.InvalidArgument("m"), 400),
        Arguments.of(new StorageFailure.Damaged("m", new IOException()), 500),
        Arguments.of(new StorageFailure.Partial("m", new IOException()), 503),
        Arguments.of(new StorageFailure.CommandFailed("m"), 503),
        Arguments.of(new StorageFailure.Unreachable("m"), 503));
  }

  @ParameterizedTest
  @MethodSource("failures")
  void aFailureIsTheSameAtTheOtherEnd(StorageFailure failure, int status) {
    var problem = Problem.of(Problem.exception(failure));

    assertThat(problem.status()).isEqualTo(status);
    assertThat(problem.toFailure()).hasSameClassAs(failure).hasMessage(failure.getMessage());
  }

  @Test
  void aFaultOfOursDoesNotShowItsInside() {
    var problem = Problem.of(new IllegalStateException("secret"));

    assertThat(problem.status()).isEqualTo(500);
    assertThat(problem.detail()).doesNotContain("secret");
  }

  @Test
  void aKindFromANewerServerIsStillAFailure() {
    assertThat(new Problem("urn:lumeo:problem:new", "New", 418, "d").toFailure())
        .isInstanceOf(StorageFailure.CommandFailed.class)
        .hasMessage("the server answered 418: d");
  }
}

package io.lumeo.block;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.problem.Message;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests how a failure gets the context of the action that it ended.
class StorageExceptionTest {
  @Test
  void contextKeepsTypeCodeAndRemediesOfEverySubclass() {
    var remedy = RemedyAction.SHOW_VOLUME.of();
    var cause = new IOException("cause");
    List<StorageException> failures =
        List.of(
            new StorageException.NotFound("x", remedy),
            new StorageException.Refused("x", remedy),
            new StorageException.AlreadyExists("x", remedy),
            new StorageException.InvalidArgument("x", remedy),
            new StorageException.ReadOnly("x", remedy),
            new StorageException.StalePlan("x", remedy),
            new StorageException.Busy("x", remedy),
            new StorageException.OutOfSpace("x", remedy),
            new StorageException.Denied("x", remedy),
            new StorageException.CommandFailed("x", remedy),
            new StorageException.Damaged("x", remedy),
            new StorageException.TimedOut("x", remedy),
            new StorageException.Unavailable("x", remedy),
            new StorageException.PartiallyApplied("x", cause, remedy),
            new StorageException.Unsupported("x", remedy),
            new StorageException.Cancelled("x", remedy));
    assertThat(subclassesOf(StorageException.class))
        .filteredOn(type -> type != StorageException.OutOfRange.class)
        .containsExactlyInAnyOrderElementsOf(failures.stream().map(Object::getClass).toList());

    for (var failure : failures) {
      var wrapped = StorageException.withContext("look", failure);
      assertThat(wrapped).hasSameClassAs(failure);
      assertThat(wrapped.problem().code()).isEqualTo(failure.problem().code());
      assertThat(wrapped.problem().detail()).isEqualTo("could not look: x");
      assertThat(wrapped.problem().remedies()).containsExactly(remedy);
      assertThat(StorageException.from("look", failure)).isSameAs(failure);
    }
  }

  @Test
  void changingTheRemediesKeepsTheTemplateForTranslation() throws ReflectiveOperationException {
    var message = Message.of("'%s' is mounted at %s", "web", "/srv");
    var remedies = new Remedy[] {Remedy.manual("wait")};
    for (var type : subclassesOf(StorageException.class).toList()) {
      for (var constructor : type.getConstructors()) {
        if (List.of(constructor.getParameterTypes())
            .equals(List.of(Message.class, Remedy[].class))) {
          var failure = (StorageException) constructor.newInstance(message, remedies);
          var changed = failure.mapRemedies(remedy -> remedy.withInstruction("retry"));

          assertThat(changed).hasSameClassAs(failure).hasMessageEndingWith("retry");
          assertThat(changed.reason()).isEqualTo(message);
        }
      }
    }
  }

  @Test
  void contextKeepsTheMissingSpace() {
    assertThat(StorageException.withContext("grow", new StorageException.OutOfSpace("x", 7)))
        .isInstanceOfSatisfying(
            StorageException.OutOfSpace.class,
            full -> assertThat(full.missingBytes()).isEqualTo(7));
  }

  @Test
  void otherFailuresAreConverted() {
    var cause = new IOException("disk error");
    assertThat(StorageException.from("look", cause))
        .isExactlyInstanceOf(StorageException.CommandFailed.class)
        .hasMessage("could not look: disk error")
        .hasCause(cause);
    assertThat(StorageException.from("look", new InterruptedIOException("stop")))
        .isInstanceOf(StorageException.Cancelled.class);
    assertThat(StorageException.withContext("read", new StorageException.OutOfRange(8, 8, 8)))
        .isInstanceOf(StorageException.InvalidArgument.class);
  }

  private static Stream<Class<?>> subclassesOf(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses())
            .flatMap(child -> Stream.concat(Stream.of(child), subclassesOf(child)))
        : Stream.empty();
  }
}

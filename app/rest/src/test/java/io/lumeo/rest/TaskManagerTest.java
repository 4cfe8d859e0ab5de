package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.block.StorageException;
import io.lumeo.http.CallerIdentity;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TaskManagerTest {
  private static final CallerIdentity ADA = CallerIdentity.anonymous("10.0.0.1");

  @TempDir Path directory;

  private RestApiFixture api;

  @BeforeEach
  void serve() throws Exception {
    api = new RestApiFixture(directory);
  }

  @AfterEach
  void stop() throws Exception {
    api.close();
  }

  private TaskView awaitEnd(String id) throws Exception {
    await().until(() -> api.tasks.task(id).state() != TaskView.State.RUNNING);
    return api.tasks.task(id);
  }

  @Test
  void anAsyncRequestReturnsTheTaskLocation() throws Exception {
    api.volumes.volumes().createVolume("v", RestApiFixture.MIB, Set.of(), null, null);

    var accepted =
        api.sendAsOwner(
            "POST", "/api/v1/systems/local/volumes/v/trim", "", "Prefer", "respond-async");

    assertThat(accepted.statusCode()).isEqualTo(202);
    var location = accepted.headers().firstValue("Location").orElseThrow();
    awaitEnd((String) RestApiFixture.json(accepted).get("id"));
    var answer = api.sendAsOwner("GET", location, "");
    var task = RestApiFixture.json(answer);
    assertThat(task.get("state")).isEqualTo("done");
    assertThat(task.get("verb")).isEqualTo("volume.trim");
    assertThat(task.get("by")).isEqualTo("owner");
    assertThat(((Map<?, ?>) task.get("result")).get("result")).isEqualTo("done");
    assertThat((Long) task.get("total")).isPositive().isEqualTo(task.get("done"));
    assertThat(RestApiFixture.tree(api.sendAsOwner("GET", "/api/v1/tasks?limit=1", "")))
        .isEqualTo(List.of(task));
    assertThat(api.auditEvents).as("a change of storage records itself").isEmpty();
  }

  @Test
  void whatFailsSaysWhy() throws Exception {
    var accepted =
        api.sendAsOwner(
            "DELETE", "/api/v1/systems/local/volumes/none", "", "Prefer", "respond-async");

    var task = awaitEnd((String) RestApiFixture.json(accepted).get("id"));

    assertThat(task.state()).isEqualTo(TaskView.State.FAILED);
    assertThat(task.problem().detail()).contains("volume none does not exist");
  }

  @Test
  void aTaskIsStoppedAtItsNextSafePoint() throws Exception {
    var begun = new CountDownLatch(1);
    var task =
        api.tasks.start(
            ADA,
            "counts",
            "volume.count",
            "volumes/v",
            progress -> {
              for (long done = 0; progress.update(done, Long.MAX_VALUE); done++) {
                begun.countDown();
              }
              throw new InterruptedIOException("stopped; what was done stays");
            });
    begun.await();
    assertThat(api.tasks.task(task.id()).total()).isEqualTo(Long.MAX_VALUE);

    assertThat(api.sendAsOwner("DELETE", "/api/v1/tasks/" + task.id(), "").statusCode())
        .isEqualTo(204);

    assertThat(awaitEnd(task.id()).state()).isEqualTo(TaskView.State.CANCELLED);
    var again = api.sendAsOwner("DELETE", "/api/v1/tasks/" + task.id(), "");
    assertThat(again.statusCode()).isEqualTo(422);
    assertThat(again.body()).contains("already ended: cancelled");
  }

  @Test
  void aTaskInterruptedByACrashFails() throws Exception {
    var end = new CountDownLatch(1);
    var task =
        api.tasks.start(
            ADA,
            "waits",
            "volume.wait",
            "volumes/v",
            _ -> {
              try {
                end.await();
              } catch (InterruptedException e) {
                throw new StorageException.Unavailable("interrupted");
              }
              return null;
            });

    try (var afterwards = TaskManager.open(api.database, api.events, Clock.systemUTC())) {
      var found = afterwards.task(task.id());
      assertThat(found.state()).isEqualTo(TaskView.State.FAILED);
      assertThat(found.problem().detail()).contains("the server stopped", "start again");
    }
    end.countDown();
  }
}

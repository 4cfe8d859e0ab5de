package io.lumeo.thin.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.thin.disk.MirrorTarget.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A target is given up when it is silent, but not when it is slow. A tick is a tenth of a second.
class MirrorTargetTest {
  private final CompletableFuture<Boolean> end = new CompletableFuture<>();

  @TempDir private Path directory;
  private MirrorTarget target;
  private MirrorTarget.TargetAction eachTick = () -> {};
  private boolean isInTick;
  private int ticks;
  private int endsAtTick = Integer.MAX_VALUE;

  @BeforeEach
  void createTarget() {
    target = new MirrorTarget(directory, this::tick);
  }

  @AfterEach
  void endCall() {
    end.complete(true);
  }

  @Test
  void silentTargetIsAbandonedAfterFiveSeconds() {
    assertThatThrownBy(() -> target.run(Deadline.WRITE, end::join))
        .hasMessageContaining("does not answer");
    assertThat(ticks).isEqualTo(51);
    assertThatThrownBy(target::require).hasMessageContaining("does not answer");
  }

  @Test
  void slowCallIsAwaitedWhileOthersReturn() throws IOException {
    eachTick = () -> target.run(Deadline.WRITE, () -> {});
    endsAtTick = 250;
    target.run(Deadline.WRITE, end::join);
    target.require();
  }

  @Test
  void stuckCallIsAbandonedAlthoughOthersReturn() {
    eachTick = () -> target.run(Deadline.WRITE, () -> {});
    assertThatThrownBy(() -> target.run(Deadline.WRITE, end::join))
        .hasMessageContaining("does not answer");
    assertThat(ticks).isEqualTo(301);
  }

  @Test
  void callIsNotAbandonedOnceThePoolRequiresTheTarget() throws IOException {
    eachTick = target::require;
    endsAtTick = 1000;
    target.run(Deadline.WRITE, end::join);
    assertThat(target.isUnresponsive()).isFalse();
  }

  private void tick(Future<?> call) throws InterruptedException {
    if (!isInTick && ++ticks < endsAtTick) {
      isInTick = true;
      assertThatCode(eachTick::run).doesNotThrowAnyException();
      isInTick = false;
      return;
    }
    if (!isInTick) {
      end.complete(true);
    }
    while (!call.isDone()) {
      MirrorTarget.Ticker.SYSTEM.await(call);
    }
  }
}

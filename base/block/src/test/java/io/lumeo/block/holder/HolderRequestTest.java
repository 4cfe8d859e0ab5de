package io.lumeo.block.holder;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.holder.HolderRequest.RequestState;
import java.util.HashMap;
import java.util.Random;
import org.junit.jupiter.api.Test;

class HolderRequestTest {
  /// Three commands and a host take their steps in any order. Commands give up, and the host's
  /// daemon is killed.
  @Test
  void confirmedSnapshotWasTakenWhileFrozen() {
    var random = new Random(Long.getLong("seed", 1));
    var request = HolderRequest.NONE;
    var ids = new String[] {"", "", ""};
    var wasFrozen = new HashMap<String, Boolean>();
    boolean isFrozen = false;
    int confirmed = 0;
    for (int step = 0; step < 20_000; step++) {
      int command = random.nextInt(ids.length);
      var id = ids[command];
      switch (random.nextInt(12)) {
        case 0 -> {
          ids[command] = "request " + step;
          request = request.ask(RequestState.NONE, id).ask(RequestState.FREEZE, ids[command]);
        }
        case 1 -> isFrozen = false;
        case 2, 3, 4 -> {
          if (request.equals(new HolderRequest(RequestState.FROZEN, id))) {
            wasFrozen.putIfAbsent(id, isFrozen);
          }
        }
        case 5, 6, 7 ->
            request = wasFrozen.containsKey(id) ? request.ask(RequestState.THAW, id) : request;
        default -> {
          if (isFrozen || request.state() == RequestState.FREEZE) {
            request = request.answer(RequestState.FROZEN).answer(RequestState.THAWED);
            isFrozen = request.state() == RequestState.FROZEN;
          }
        }
      }
      if (request.state() == RequestState.THAWED) {
        assertThat(wasFrozen.get(request.id())).isTrue();
        confirmed++;
      }
    }
    assertThat(confirmed).isPositive();
  }
}

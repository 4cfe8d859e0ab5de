package io.lumeo.pools;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.volume.ThinVolume;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PoolStateTest {
  private static final int MANY = 1_000;

  /// A list that counts element accesses.
  private static final class AccessCountingList<T> extends AbstractList<T> {
    private final IntFunction<T> each;
    private int taken;

    AccessCountingList(IntFunction<T> each) {
      this.each = each;
    }

    @Override
    public T get(int index) {
      taken++;
      return each.apply(index);
    }

    @Override
    public int size() {
      return MANY;
    }
  }

  /// Each is a snapshot of the previous one and has a client.
  @Test
  void accessesPerVolumeDoNotDependOnVolumeCount(@TempDir Path directory) throws Exception {
    var volumes = new AccessCountingList<ThinVolume>(PoolStateTest::snapshot);
    var exports =
        new AccessCountingList<NbdExportView>(i ->
            new NbdExportView(
                "v" + i, null, null, 512, true, 2, List.of("127.0.0.1:" + i), IoCountersView.NONE));
    try (var example = new FaultInjectingPool(directory)) {
      var state =
          new PoolState(
              example.connect().summary(),
              new PoolState.VolumeIndex(volumes, one -> "uuid" + one.id().value(), Map.of()),
              exports,
              Map.of(),
              FaultInjectingPool.NOW);

      var last = PoolInventoryMapper.of("s", state, _ -> List.of()).volumes().getLast();

      assertThat(last.origin()).isEqualTo("uuid" + (MANY - 2));
      assertThat(last.open()).isTrue();
      assertThat(state.clients(snapshot(7))).containsExactly("127.0.0.1:7", "a client");
    }
    assertThat(volumes.taken).isLessThan(10 * MANY);
    assertThat(exports.taken).isLessThan(10 * MANY);
  }

  private static ThinVolume snapshot(int i) {
    return new ThinVolume(
        "v" + i,
        new ThinDeviceId(i),
        512,
        ThinVolume.Kind.SNAPSHOT,
        "v" + (i - 1),
        FaultInjectingPool.NOW,
        FaultInjectingPool.tags(),
        null,
        null);
  }

  @Test
  void anUnlistedExportGivesTheAddress(@TempDir Path directory) throws Exception {
    var unlisted =
        new NbdExportController() {
          @Override
          public List<NbdExportView> exports() {
            return List.of();
          }

          @Override
          public Optional<NbdExportView> export(ThinVolume volume) {
            return Optional.of(
                new NbdExportView(
                    volume.name(),
                    null,
                    "nbd://h/v",
                    512,
                    true,
                    0,
                    List.of(),
                    IoCountersView.NONE));
          }
        };
    try (var example = new FaultInjectingPool(directory)) {
      example.createUnmanaged("v");
      var state = PoolState.read(new PoolHandle(example.volumes, unlisted), FaultInjectingPool.NOW);
      assertThat(
              PoolInventoryMapper.of("s", state, _ -> List.of())
                  .volumes()
                  .getFirst()
                  .attributes()
                  .address())
          .isEqualTo("nbd://h/v");
    }
  }
}

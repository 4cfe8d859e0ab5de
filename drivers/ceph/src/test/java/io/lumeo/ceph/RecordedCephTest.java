package io.lumeo.ceph;

import static io.lumeo.ceph.CephTestClient.MIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.testing.CommandTranscript;
import io.lumeo.testing.RepositoryPaths;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The driver reads what real programs of Ceph 16 and 18 have answered. [RealCephIT] records that.
class RecordedCephTest {
  static final String POOL = "example";

  static Path fileOf(String release) {
    return RepositoryPaths.root()
        .resolve(
            "drivers/ceph/src/test/resources/io/lumeo/ceph/ceph%s.transcript".formatted(release));
  }

  @ParameterizedTest
  @ValueSource(strings = {"16", "18"})
  void theExampleIsUnderstood(String release, @TempDir Path state) throws Exception {
    expectTheExample(CommandTranscript.read(fileOf(release)).replay(), state);
  }

  @ParameterizedTest
  @ValueSource(strings = {"16", "18"})
  void poolsHaveIoCountersWithoutLatency(String release, @TempDir Path state) throws Exception {
    var host = CommandTranscript.read(fileOf(release)).replay();
    var system =
        CephTestClient.of(host, Map.of("pools", POOL), state, InstantSource.fixed(Instant.EPOCH))
            .system();
    var seen = system.inventory();

    var sample = system.monitoring().ioCounters(seen);

    assertThat(sample.notes()).singleElement().asString().contains("no latency");
    assertThat(sample.sources())
        .singleElement()
        .satisfies(source -> {
          assertThat(source.uuid()).isEqualTo(seen.pools().getFirst().uuid());
          assertThat(source.counters().writes().count()).isPositive();
          assertThat(source.counters().writes().micros()).isNull();
        });
  }

  /// Of the pool that [RealCephIT] makes.
  static void expectTheExample(CommandRunner host, Path state) throws StorageException {
    var ceph =
        CephTestClient.of(host, Map.of("pools", POOL), state, InstantSource.fixed(Instant.EPOCH));
    var diagnosis =
        ceph.system()
            .monitoring()
            .diagnose(inventory -> new RemedyAdvisor(inventory, ceph.system()::preview, List.of()));
    var seen = diagnosis.inventory();
    var names = new VolumeNameResolver(seen);
    var golden = names.volume("golden");
    var base = names.snapshot("golden@base");

    assertThat(seen.warnings()).isEmpty();
    assertThat(seen.pools())
        .extracting(Pool::name, pool -> pool.data().sizeBytes())
        .containsExactly(tuple(POOL, 256 * MIB), tuple(POOL + "/tenant", 256 * MIB));
    assertThat(golden.data()).isEqualTo(new SpaceUsage(16 * MIB, 8 * MIB));
    assertThat(golden.attributes().exclusiveBytes()).isEqualTo(4 * MIB);
    assertThat(base.tags()).containsExactly(RbdVolume.PROTECTED);
    assertThat(base.createdAt()).isNotNull();
    assertThat(names.volume(POOL + "/tenant/vm").origin()).isEqualTo(base.uuid());
    assertThat(names.trashed("old").sizeBytes()).isEqualTo(MIB);
    assertThat(names.volume("ours").tags()).contains("a".repeat(100), VolumeTags.MANAGED);
    assertThat(ceph.system().data().delta(base.uuid(), null).written())
        .containsExactly(new VolumeRange(0, 8192));
    assertThat(diagnosis.problems())
        .extracting(Problem::code, Problem::subject)
        .contains(
            tuple(ProblemCode.FLAG_LEFT_SET, "noout"), tuple(ProblemCode.TOO_FEW_REPLICAS, POOL));
  }
}

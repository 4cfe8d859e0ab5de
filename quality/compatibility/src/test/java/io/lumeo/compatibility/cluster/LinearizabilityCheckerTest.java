package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.cluster.RegisterHistory.Operation;
import io.lumeo.compatibility.cluster.RegisterHistory.Type;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the checker on known invalid histories and against an exhaustive search.
@Tag("gateway")
class LinearizabilityCheckerTest {
  /// An operation is `w` or `r`, its value and its times; `?` marks an unacknowledged write.
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          a lost write,                       false, w1:0-1 r0:2-3
          a stale read,                       false, w1:0-1 w2:2-3 r1:4-5
          a read from the future,             false, r1:0-1 w1:2-3
          a value that nobody wrote,          false, w1:0-1 r7:2-3
          replicas that differ,               false, w1:0-2 w2:1-3 r1:4-5 r2:6-7 r1:8-9
          a value that was read and is gone,  false, w1:0-? r1:2-3 r0:4-5
          a late write that is undone again,  false, w1:0-? w2:2-3 r1:4-5 r2:6-7
          new then old during one write,      false, w1:0-9 r1:2-3 r0:4-5
          old then new during one write,      true,  w1:0-9 r0:2-3 r1:4-5
          concurrent writes in either order,  true,  w1:0-2 w2:1-3 r1:4-5
          an unanswered write that is lost,   true,  w1:0-? r0:2-3
          an unanswered write that is late,   true,  w1:0-? w2:2-3 r2:4-5 r1:6-7
          """)
  void knownHistoriesAreJudgedRightly(String what, boolean linearizable, String operations) {
    var history =
        Arrays.stream(operations.split(" ")).map(LinearizabilityCheckerTest::parse).toList();
    assertThat(LinearizabilityChecker.anomalies(history)).as(what).hasSize(linearizable ? 0 : 1);
  }

  @SeededTest
  void itAgreesWithASearchOfAllOrders(Random random) {
    var verdicts = new HashSet<Boolean>();
    for (int run = 0; run < 500; run++) {
      var history = randomHistory(random);
      boolean linearizable = hasOrder(history, 0);
      verdicts.add(linearizable);
      assertThat(LinearizabilityChecker.anomalies(history).isEmpty())
          .as("%s", history)
          .isEqualTo(linearizable);
    }
    assertThat(verdicts).containsExactlyInAnyOrder(true, false);
  }

  @Test
  void aHistoryIsSavedInJepsensFormat(@TempDir Path dir) throws IOException {
    var history = new RegisterHistory();
    var write = history.write(3, 17);
    var read = history.read(3);
    history.fault("kill d1");
    write.failed();
    read.read(17);
    history.read(4).failed();
    history.save(dir.resolve("history.edn"));

    assertThat(Files.readString(dir.resolve("history.edn")).replaceAll(":time \\d+", ":time T"))
        .isEqualTo(
            """
            {:type :invoke, :process 0, :f :write, :value [3 17], :time T, :index 0}
            {:type :invoke, :process 1, :f :read, :value [3 nil], :time T, :index 1}
            {:type :info, :process :nemesis, :f :fault, :value "kill d1", :time T, :index 2}
            {:type :info, :process 0, :f :write, :value [3 17], :time T, :index 3}
            {:type :ok, :process 1, :f :read, :value [3 17], :time T, :index 4}
            {:type :invoke, :process 1, :f :read, :value [4 nil], :time T, :index 5}
            {:type :fail, :process 1, :f :read, :value [4 nil], :time T, :index 6}
            """);
  }

  private static Operation parse(String text) {
    var parts = text.substring(1).split("[:-]", -1);
    boolean answered = !parts[2].equals("?");
    long invoked = Long.parseLong(parts[1]);
    return new Operation(
        text.startsWith("w"),
        0,
        Long.parseLong(parts[0]),
        answered ? Type.OK : Type.INFO,
        invoked,
        answered ? Long.parseLong(parts[2]) : invoked + 1);
  }

  private static List<Operation> randomHistory(Random random) {
    var history = new RegisterHistory();
    var ends = new ArrayList<Runnable>();
    int writes = 0;
    for (int left = 2 + random.nextInt(7); left > 0 || !ends.isEmpty(); ) {
      if (left == 0 || (!ends.isEmpty() && random.nextBoolean())) {
        ends.remove(random.nextInt(ends.size())).run();
      } else if (left-- > 0 && random.nextBoolean()) {
        var write = history.write(0, ++writes);
        ends.add(random.nextInt(4) == 0 ? write::failed : write::wrote);
      } else {
        var read = history.read(0);
        long value = Math.max(0, writes + 1 - random.nextInt(4));
        ends.add(() -> read.read(value));
      }
    }
    return history.operations();
  }

  /// Whether the operations can follow one another on a register that holds `value`.
  private static boolean hasOrder(List<Operation> left, long value) {
    var answered = left.stream().filter(operation -> operation.outcome() == Type.OK).toList();
    long firstEnd = answered.stream().mapToLong(Operation::completed).min().orElse(0);
    return answered.isEmpty()
        || left.stream()
            .filter(next -> next.invoked() < firstEnd && (next.write() || next.value() == value))
            .anyMatch(next ->
                hasOrder(
                    left.stream().filter(other -> !other.equals(next)).toList(), next.value()));
  }
}

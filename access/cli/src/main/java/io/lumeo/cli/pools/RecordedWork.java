package io.lumeo.cli.pools;

import io.lumeo.cli.PoolLocation;
import io.lumeo.cli.ServedElsewhere;
import io.lumeo.rest.Difference;
import io.lumeo.storage.Records;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Changes a closed pool's metadata between an audit intent and outcome.
final class RecordedWork {
  private static final String POOL = "pools/pool";

  private RecordedWork() {}

  /// Does `work`, whose report goes into the record of the pool, if that has one.
  static <T extends Record> T run(
      Chronicle chronicle, PoolLocation location, String verb, ServedElsewhere.Work<T> work)
      throws IOException {
    var home = location.home();
    if (home.isEmpty()) {
      return work.run();
    }
    var ending = chronicle.begin(home.get(), verb, List.of(POOL));
    long begunNanos = System.nanoTime();
    T report;
    try {
      report = work.run();
    } catch (IOException | RuntimeException e) {
      ending.saw(outcome(verb, null, begunNanos, String.valueOf(e.getMessage())));
      throw e;
    }
    ending.saw(outcome(verb, report, begunNanos, null));
    return report;
  }

  private static List<Chronicle.Doing> outcome(
      String verb, @Nullable Record report, long begunNanos, @Nullable String failure) {
    var difference = Difference.of(null, Records.toTree(report));
    var took = Duration.ofNanos(System.nanoTime() - begunNanos);
    return List.of(new Chronicle.Doing(verb, POOL, "", difference, took, failure));
  }
}

package io.lumeo.cluster.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.network.ConsensusProvider;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.retry.MultipleLinearRandomRetry;
import org.apache.ratis.server.RaftServerConfigKeys.Log;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RatisSettingsTest {
  @ParameterizedTest
  @ValueSource(ints = {100, 500, 5000})
  void rejectingFollowerGetsHeartbeatWellBeforeElectionTimeout(int timeoutMillis) {
    var timeout = Duration.ofMillis(timeoutMillis);
    var listen = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
    var settings =
        new ConsensusProvider.Settings(Path.of("raft"), listen, timeout, timeout, 1 << 20, _ -> {});
    var policy =
        MultipleLinearRandomRetry.parseCommaSeparated(
            Log.Appender.retryPolicy(RatisSettings.properties(settings)));

    for (int refusals = 1; refusals < 100; refusals++) {
      int attempts = refusals;
      var pause = policy.handleAttemptFailure(() -> attempts).getSleepTime();
      assertThat(Duration.ofNanos(pause.toLong(TimeUnit.NANOSECONDS)))
          .isPositive()
          .isLessThan(timeout.dividedBy(2))
          .isLessThan(Duration.ofMillis(400));
    }
  }
}

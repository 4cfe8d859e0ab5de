package io.lumeo.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Verifies that the Loki and Logstash patterns parse real node logs.
@Isolated("it takes the log of the process")
class LogShippersTest {
  private static final Instant TIME = Instant.parse("2026-03-01T14:05:06.789Z");

  @TempDir Path directory;

  @Test
  void alloy() throws IOException {
    var layout = found("lumeofs.alloy", "format += \"(.*)\"").getFirst();
    assertThat(layout)
        .as("Go's way to write the layout below")
        .isEqualTo("2006-01-02 15:04:05.000");
    check(found("lumeofs.alloy", "`(.*)`"), "yyyy-MM-dd HH:mm:ss.SSS");
  }

  @Test
  void logstash() throws IOException {
    var file = "lumeofs.logstash.conf";
    check(
        found(file, "(?:pattern|\") => \"(.*)\""),
        found(file, "\\[\"time\", \"(.*)\"]").getFirst());
  }

  /// @param patterns for the first line of a record, its fields, and the name of the file
  private void check(List<String> patterns, String timeLayout) throws IOException {
    var log = logWithAStackTraceAndAForgedLine();
    var lines = Files.readAllLines(log);
    var first = lines.stream().filter(Pattern.compile(patterns.get(0)).asPredicate()).toList();
    assertThat(first).filteredOn(line -> line.contains("forged")).hasSize(1);
    assertThat(lines)
        .filteredOn(line -> !first.contains(line))
        .isNotEmpty()
        .allMatch(line -> line.startsWith(" "));

    var line = first.stream().filter(each -> each.contains("forged")).findFirst().orElseThrow();
    var fields = match(patterns.get(1), line);
    var time = LocalDateTime.parse(fields.group("time"), DateTimeFormatter.ofPattern(timeLayout));
    assertThat(time).isEqualTo(LocalDateTime.ofInstant(TIME, ZoneId.systemDefault()));
    assertThat(fields.group("level")).isEqualTo("warning");
    assertThat(match(patterns.get(2), log.toString()).group("node")).isEqualTo("master-1");
  }

  private Path logWithAStackTraceAndAForgedLine() throws IOException {
    var configuration =
        Files.writeString(
            directory.resolve("node.yaml"), "{node_id: master-1, data_dir: data, log_dir: logs}");
    var forged = "\n2026-01-01 00:00:00.000 error forged";
    var thrown = new IOException(forged);
    thrown.setStackTrace(Arrays.copyOf(thrown.getStackTrace(), 2));
    var logger = new LoggerContext().getLogger("io.lumeo.Part");
    var event = new LoggingEvent("", logger, Level.WARN, forged, thrown, null);
    event.setInstant(TIME);
    try (var log =
        ClusterNodeLog.begin(NodeConfiguration.read(configuration, PeerIdentity.Role.MASTER))) {
      log.write(event);
    }
    return directory.resolve("logs/master-1.log");
  }

  private static Matcher match(String pattern, String text) {
    var matcher = Pattern.compile(pattern.replace("(?P<", "(?<")).matcher(text);
    assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
    return matcher;
  }

  private static List<String> found(String file, String pattern) throws IOException {
    var text = Files.readString(RepositoryPaths.path(Path.of("docs/logs", file)));
    return Pattern.compile(pattern).matcher(text).results().map(each -> each.group(1)).toList();
  }
}

package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.compatibility.cluster.S3Cluster;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.FetchedTools;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.w3c.dom.Element;

/// Runs Ceph's complete, unmodified `s3-tests` against a real gateway. `s3-tests.txt` lists the
/// expected outcomes, with a reason for each test that does not pass.
///
/// `-Donly=EXPRESSION` selects tests like pytest's `-k`. Tracebacks are written to
/// `target/s3-tests*.xml`.
@Tag("s3")
@Tag("docs")
class S3ConformanceIT {
  private static final System.Logger LOG = System.getLogger(S3ConformanceIT.class.getName());
  private static final Path ROOT = Path.of(System.getProperty("lumeo.root")).toAbsolutePath();
  private static final Path EXPECTED =
      ROOT.resolve("quality/compatibility/src/test/resources/io/lumeo/compatibility/s3-tests.txt");

  /// The tests that wait for lifecycle rules. The others need a correct clock.
  private static final String WAITING =
      "(expiration and (lifecycle or delete_marker) and not expiration_header)";

  /// How long these tests wait for each day.
  private static final Duration LIFECYCLE_INTERVAL = Duration.ofSeconds(6);

  /// The real length of a day while they run. It is shorter than they assume, because expiry is
  /// rounded up to midnight.
  private static final Duration FAST_DAY = LIFECYCLE_INTERVAL.multipliedBy(7).dividedBy(8);

  /// Tests with the same outcome and reason.
  ///
  /// @param outcome `passed`, `failed` or `skipped`
  private record Group(String outcome, String name, List<String> tests) {}

  private record Ended(String outcome, String message) {}

  @Test
  @Nightly
  void eachTestEndsAsIsListed(@TempDir Path directory) throws Exception {
    var only = System.getProperty("only", "");
    var ended = run(directory, only.isEmpty() ? "" : " and (" + only + ")");

    var expected = new TreeMap<String, String>();
    groups().forEach(group -> group.tests().forEach(test -> expected.put(test, group.outcome())));
    var surprises = new ArrayList<String>();
    ended.forEach((test, end) -> {
      var listed = expected.getOrDefault(test, "nothing");
      if (!listed.equals(end.outcome())) {
        surprises.add(
            "%s %s, listed is %s: %s".formatted(test, end.outcome(), listed, end.message()));
      }
    });
    assertThat(String.join("\n", surprises)).isEmpty();
    if (only.isEmpty()) {
      assertThat(ended.keySet()).containsExactlyElementsOf(expected.keySet());
    }
  }

  @Test
  void theDocumentsStateTheCountsOfTheList() throws IOException {
    var groups = groups();
    var all = groups.stream().flatMap(group -> group.tests().stream()).toList();
    assertThat(all).doesNotHaveDuplicates();
    assertThat(ROOT.resolve("docs/design/cluster-s3.md"))
        .content()
        .contains(
            groups.stream()
                .map(it ->
                    "| %d | %s | %s |\n".formatted(it.tests().size(), it.outcome(), it.name()))
                .collect(Collectors.joining()));
    for (var page : List.of("how-to/cluster-s3.md", "zh-CN/how-to/cluster-s3.md")) {
      assertThat(Files.readString(ROOT.resolve("docs").resolve(page)).replace(",", ""))
          .contains(
              " %d ".formatted(all.size()), " %d ".formatted(groups.getFirst().tests().size()));
    }
  }

  private static Map<String, Ended> run(Path directory, String andSelected) throws Exception {
    var ended = new TreeMap<String, Ended>();
    try (var cluster = S3Cluster.start(directory);
        var admin = ClusterAdminClient.open(cluster.nodes().credentials());
        var passes = Executors.newVirtualThreadPerTaskExecutor();
        var collector = Executors.newSingleThreadScheduledExecutor()) {
      var settings = Files.writeString(directory.resolve("s3tests.conf"), settings(cluster));
      ended.putAll(read(pytest(settings, "not " + WAITING + andSelected, "s3-tests.xml")));

      var start = Instant.now();
      long speed = Duration.ofDays(1).dividedBy(FAST_DAY);
      cluster
          .nodes()
          .setWallClock(
              () -> start.plus(Duration.between(start, Instant.now()).multipliedBy(speed)));
      // Passes overlap, because each waits for downloads after it has expired the versions.
      var _ =
          collector.scheduleWithFixedDelay(
              () -> passes.execute(() -> collect(admin)), 0, 100, TimeUnit.MILLISECONDS);
      ended.putAll(read(pytest(settings, WAITING + andSelected, "s3-tests-lifecycle.xml")));
    }
    assertThat(ended).isNotEmpty();
    return ended;
  }

  /// The masters would apply the rules only once a minute.
  private static void collect(ClusterAdminClient admin) {
    try {
      admin.call(
          new ClusterAdminRequest.AcceptClock(
              admin.call(new ClusterAdminRequest.GetTime()).wall()));
      admin.call(new ClusterFileRequest.Collect());
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "garbage collection failed", e);
    }
  }

  private static Path pytest(Path settings, String selection, String reportName)
      throws IOException {
    var home = FetchedTools.path("s3-tests");
    var report = Files.createDirectories(Path.of("target")).resolve(reportName);
    Files.deleteIfExists(report);
    // Pytest's own tracebacks would reparse the suite's 20,000 lines on each failure. SDK retries
    // are disabled so that they cannot hide server errors.
    var result =
        ExternalTool.of(List.of("/usr/bin/python3", "-m", "pytest", "-q", "--tb=native", "-rN"))
            .within(TestTimeouts.LONG_JOB)
            .with("PYTHONPATH", home.resolve("python").toString())
            .with("S3TEST_CONF", settings.toString())
            .with("AWS_MAX_ATTEMPTS", "1")
            .with("AWS_EC2_METADATA_DISABLED", "true")
            .with("no_proxy", "*")
            .run("--junitxml", report, "-k", selection, home.resolve("suite/s3tests/functional"));
    assertThat(report).as(result.stderr()).exists();
    return report;
  }

  /// The suite's main user is an administrator. Its other users have a key for another bucket.
  private static String settings(S3Cluster cluster) {
    var address = URI.create(cluster.http());
    var settings =
        new StringBuilder(
            "[DEFAULT]\nhost=%s\nport=%d\nis_secure=False\ntenant=other\nemail=nobody@example.org\n"
                .formatted(address.getHost(), address.getPort()));
    settings.append(user("s3 main", "lumeo", cluster.key("main --role administrator")));
    settings.append("lc_debug_interval=%d\n".formatted(LIFECYCLE_INTERVAL.toSeconds()));
    var other = cluster.key("other --for other");
    for (var section : List.of("s3 alt", "s3 tenant", "iam", "iam root", "iam alt root")) {
      settings.append(user(section, "other", other));
    }
    return settings.toString();
  }

  private static String user(String section, String name, S3Cluster.Key key) {
    return "[%s]\nuser_id=%s\ndisplay_name=%s\naccess_key=%s\nsecret_key=%s\n"
        .formatted(section, name, name, key.id(), key.secret());
  }

  /// Returns the outcomes by file and test name, both without `test_`.
  private static Map<String, Ended> read(Path report) throws Exception {
    var parser = DocumentBuilderFactory.newDefaultInstance().newDocumentBuilder();
    var cases = parser.parse(report.toFile()).getElementsByTagName("testcase");
    var ended = new TreeMap<String, Ended>();
    for (int i = 0; i < cases.getLength(); i++) {
      var test = (Element) cases.item(i);
      var name =
          test.getAttribute("classname").replaceFirst(".*\\.test_", "")
              + test.getAttribute("name").replaceFirst("^test_", " ");
      // A failed test appears twice if its cleanup also fails.
      ended.putIfAbsent(name, endOf(test));
    }
    return ended;
  }

  private static Ended endOf(Element test) {
    for (var kind : List.of("failure", "error", "skipped")) {
      if (test.getElementsByTagName(kind).item(0) instanceof Element element) {
        return new Ended(
            kind.equals("skipped") ? kind : "failed",
            element.getAttribute("message").lines().findFirst().orElse(""));
      }
    }
    return new Ended("passed", "");
  }

  private static List<Group> groups() throws IOException {
    var groups = new ArrayList<Group>();
    for (var line : Files.readAllLines(EXPECTED)) {
      if (line.startsWith("== ")) {
        var sides = line.substring(3).split(": ", 2);
        groups.add(new Group(sides[0], sides[1], new ArrayList<>()));
      } else if (!line.isBlank() && !line.startsWith("#")) {
        groups.getLast().tests().add(line);
      }
    }
    return groups;
  }
}

package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.RetryWindow;
import io.lumeo.common.json.Json;
import io.lumeo.server.ApiDocument.Operation;
import io.lumeo.server.ServerFixture.Reply;
import io.lumeo.testing.FakeDriver;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.Slow;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares the server's OpenAPI document with its behavior and with the reference.
@Slow
class OpenApiConformanceTest {
  /// Operations that the native pool used here does not support; `HostChangesApiTest` covers them.
  /// `ThirdPartyDriverTest` covers those that need a second pool or a file system.
  private static final Set<String> OF_HOSTS =
      Set.of(
          "POST /api/v1/systems/{system}/volumes/{volume}/lock",
          "POST /api/v1/systems/{system}/volumes/{volume}/unlock",
          "POST /api/v1/systems/{system}/snapshots/{snapshot}/copy",
          "POST /api/v1/systems/{system}/snapshots/{snapshot}/compare",
          "POST /api/v1/systems/{system}/snapshots/{snapshot}/download");

  /// Cluster-only operations, covered by `ClusterApiTest`.
  private static final Pattern OF_CLUSTERS =
      Pattern.compile("/(cluster|nodes|explanation|s3-buckets|(?<=\\{system}/)files|keys)\\b");

  /// Operations that need root and a file system, covered by `ConsoleInChromiumIT`.
  private static final Pattern NEEDS_MOUNT =
      Pattern.compile("(snapshot|backup)}/(files|content)$|/file-(history|changes)$");

  /// The order of requests: read, create, update, delete.
  private static final List<String> METHODS = List.of("GET", "POST", "PUT", "PATCH", "DELETE");

  @TempDir Path directory;

  private ServerFixture server;
  private ApiDocument document;

  @BeforeEach
  void serve() throws Exception {
    server = new ServerFixture(directory);
    document = server.document();
  }

  @AfterEach
  void stop() throws Exception {
    server.close();
  }

  /// Most of these names derive from Java names, so a refactoring could break clients.
  /// `-Drewrite=true` records the names for a release.
  @Test
  void aReleasedNameIsRemovedOnlyWithAnUpgradeStep() throws IOException {
    var file = RepositoryPaths.path(Path.of("app/server/src/test/resources/released-api.txt"));
    var names = document.publicNames();
    var steps = UpgradeSteps.read();

    assertThat(Files.readAllLines(file))
        .filteredOn(name -> !names.contains(name) && !wentWithItsOwner(name, names))
        .allMatch(name -> steps.mention(name.replaceAll(".*[.?=]|\"", "")), "in the upgrade steps");
    if (Boolean.getBoolean("rewrite")) {
      Files.write(file, document.publicNames());
    }
  }

  /// Whether it is a field of a removed schema, or a value of a removed field. The name of a
  /// subtype needs a step of its own.
  private static boolean wentWithItsOwner(String name, Set<String> names) {
    var owner = name.contains("=") ? name.split("=", 2)[0] : name.split("\\.", 2)[0] + ".";
    return !name.contains("/")
        && !owner.endsWith(".type")
        && names.stream().noneMatch(other -> other.startsWith(owner));
  }

  /// The console's types are generated from this file. `-Drewrite=true` updates it.
  @Test
  void thePublishedDocumentIsCurrent() throws Exception {
    var file = RepositoryPaths.path(Path.of("docs/reference/openapi.json"));
    var served = server.own("GET", "/api/v1/openapi.json", "");
    var text =
        format(
                ServerFixture.tree(
                    served.body().replaceFirst("\"version\":\"[^\"]*\"", "\"version\":\"v1\"")),
                0)
            + "\n";
    if (Boolean.getBoolean("rewrite")) {
      Files.writeString(file, text);
    }
    assertThat(file).as("run this test with -Drewrite=true").hasContent(text);
  }

  /// Sorts the keys, and puts each operation and each schema on its own line.
  private static String format(@Nullable Object json, int depth) {
    var indent = depth < 3 ? "\n" + "  ".repeat(depth + 1) : "";
    return switch (json) {
      case Map<?, ?> object ->
          object.entrySet().stream()
              .map(field ->
                  indent
                      + Json.writeString(field.getKey())
                      + ":"
                      + format(field.getValue(), depth + 1))
              .sorted()
              .collect(Collectors.joining(",", "{", indent.replaceFirst("  ", "") + "}"));
      case List<?> array ->
          array.stream().map(item -> format(item, 3)).collect(Collectors.joining(",", "[", "]"));
      case null, default -> Json.writeString(json);
    };
  }

  @Test
  void allThatIsServedIsDescribedAndAllThatIsDescribedIsServed() {
    assertThat(document.operations())
        .extracting(Operation::toString)
        .containsExactlyInAnyOrderElementsOf(
            server.routes().stream()
                .map(route -> route.method() + " " + route.template())
                .toList());
  }

  @Test
  void everyOperationAnswersAsItIsDescribed() throws Exception {
    var migration = server.beginMigration();
    var names = server.populate();
    names.put("migration", migration);
    server.addReplica();
    var valid = new ValidRequests(names);
    var wrong = new ArrayList<String>();
    for (var operation : document.operations()) {
      if (operation.toString().equals("POST /api/v1/migrations/{migration}/cancel")) {
        var rehearsed = server.own("POST", valid.path(operation) + "?dryRun=true", "");
        assertThat(rehearsed.status()).as(rehearsed.body()).isEqualTo(200);
        wrong.addAll(document.flaws(operation, rehearsed));
      }
    }
    for (var operation : inOrder(document.operations())) {
      for (var flaw : flawsOfRequest(operation, valid)) {
        wrong.add("%s, as valid-requests.txt has it: %s".formatted(operation, flaw));
      }
      var reply = ask(operation, valid, names);
      var isLacking =
          OF_HOSTS.contains(operation.toString()) || OF_CLUSTERS.matcher(operation.path()).find();
      // A move would restart the server; ServedPoolMoveTest makes one. RemoteAccessTest has
      // holders.
      if (NEEDS_MOUNT.matcher(operation.path()).find()
              || operation.path().endsWith("/pools/{pool}/move")
              || operation.path().matches(".*/(detach|unblock)")
          ? reply.status() / 100 != 4
          : reply.status() != (isLacking ? 422 : operation.status())) {
        wrong.add("%s answered %d: %s".formatted(operation, reply.status(), reply.body()));
      }
      for (var flaw : document.flaws(operation, reply)) {
        wrong.add("%s answered what is not described: %s".formatted(operation, flaw));
      }
      // DependencyFaultsIT reads the faults, which a healthy server lacks.
      if (reply.body().equals("[]") && !operation.path().endsWith("/faults")) {
        wrong.add("%s answered with an empty list, which proves little".formatted(operation));
      }
    }
    assertThat(wrong).isEmpty();
    assertThat(valid.unused()).as("in valid-requests.txt, and not served").isEmpty();
  }

  /// Containers are created first and deleted last.
  private static List<Operation> inOrder(List<Operation> operations) {
    Comparator<Operation> order =
        Comparator.comparingInt(operation -> METHODS.indexOf(operation.method()));
    return operations.stream()
        .sorted(
            order
                .thenComparingInt(operation ->
                    operation.path().split("/", -1).length
                        * (operation.method().equals("DELETE") ? -1 : 1))
                .thenComparing(Operation::path))
        .toList();
  }

  private List<String> flawsOfRequest(Operation operation, ValidRequests valid) {
    var flaws = new ArrayList<>(document.flaws(operation, valid.body(operation)));
    for (var name : operation.queries()) {
      if (!valid.query(operation).matches(".*[?&]%s=.*".formatted(name))) {
        flaws.add("the parameter '%s' is not tried".formatted(name));
      }
    }
    return flaws;
  }

  private Reply ask(Operation operation, ValidRequests valid, Map<String, String> names)
      throws IOException, InterruptedException {
    var path = valid.path(operation) + valid.query(operation);
    return switch (operation.toString()) {
      // Changing a password requires a login session.
      case "PUT /api/v1/session/password" ->
          server.ask("PUT", path, valid.body(operation), server.logIn("ada").whole());
      // Only a browser is redirected to the identity provider and back.
      case "POST /api/v1/session/provider" ->
          server.ask("POST", path, "", "Origin", server.origin());
      // Each of these ends a migration.
      case "POST /api/v1/migrations/{migration}/cancel",
          "POST /api/v1/migrations/{migration}/finish" ->
          askAboutNew("migration", server::anyMigration, operation, valid, names);
      case "POST /api/v1/growth-rules" -> {
        FakeDriver.opened("rack", directory.resolve("state"))
            .thinVolume("upper", "mounted", 1 << 20);
        yield server.own("POST", path, valid.body(operation));
      }
      case "DELETE /api/v1/tasks/{task}" ->
          askAboutNew("task", server::beginTask, operation, valid, names);
      case "DELETE /api/v1/systems/{system}/trash/{volume}" -> {
        names.put("removed", server.discard());
        yield server.own("DELETE", valid.path(operation) + valid.query(operation), "");
      }
      case "POST /api/v1/alerts/{alert}/remedies/{remedy}" ->
          askAboutNew(
              "remedy", () -> ServerFixture.remedyOf(server.awaitAlert()), operation, valid, names);
      default -> server.own(operation.method(), path, valid.body(operation));
    };
  }

  /// Creates a short-lived resource.
  @FunctionalInterface
  private interface Maker {
    String make() throws IOException, InterruptedException;
  }

  /// Retries with a new resource, because a task may end and a remedy may change.
  private Reply askAboutNew(
      String name, Maker maker, Operation operation, ValidRequests valid, Map<String, String> names)
      throws IOException, InterruptedException {
    var retries = new RetryWindow(TestTimeouts.HANG, Duration.ofMillis(50));
    while (true) {
      names.put(name, maker.make());
      var path = valid.path(operation) + valid.query(operation);
      var reply = server.own(operation.method(), path, "");
      if (!Set.of(404, 409, 422).contains(reply.status()) || !retries.awaitNextAttempt()) {
        return reply;
      }
      System.err.printf("retrying %s after: %s%n", operation, reply.body());
    }
  }

  /// An unsupported method has no effect, and the response lists the allowed methods.
  @Test
  void otherMethodsAreRefusedAndTheRightOnesNamed() throws Exception {
    for (var path : new TreeSet<>(document.operations().stream().map(Operation::path).toList())) {
      var known = methods(path);
      for (var method : List.of("GET", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PROPFIND")) {
        if (!known.contains(method)) {
          var reply = server.own(method, path.replaceAll("[{}]", ""), "");
          assertThat(reply.status()).as("%s %s", method, path).isEqualTo(405);
          assertThat(reply.body()).contains("allowed methods: " + String.join(", ", known));
        }
      }
    }
  }

  /// Returns the methods allowed for a path, including those of templates that match it as a name.
  private SortedSet<String> methods(String path) {
    var methods = new TreeSet<String>();
    for (var operation : document.operations()) {
      if (path.matches(operation.path().replaceAll("\\{\\w+}", "[^/]+"))) {
        methods.add(operation.method());
      }
    }
    return methods;
  }

  @Test
  void theManualHasEveryOperation() throws IOException {
    var documented = new TreeSet<String>();
    for (var line : Files.readAllLines(RepositoryPaths.path(Path.of("docs/reference/rest.md")))) {
      if (line.startsWith("| `")) {
        documented.addAll(operationsOf(line.split("\\|", 3)[1]));
      }
    }
    assertThat(documented)
        .isEqualTo(new TreeSet<>(document.operations().stream().map(Operation::toString).toList()));
  }

  /// Parses a cell such as `` `GET`, `POST /api/v1/users` ``. A method without a path uses the next
  /// path.
  private static List<String> operationsOf(String cell) {
    var operations = new ArrayList<String>();
    var methods = new ArrayList<String>();
    for (var words : Pattern.compile("`([^`]+)`").matcher(cell).results().toList()) {
      var parts = words.group(1).split(" ", 2);
      methods.add(parts[0]);
      if (parts.length == 2) {
        methods.forEach(method -> operations.add(method + " " + parts[1]));
        methods.clear();
      }
    }
    return operations;
  }
}

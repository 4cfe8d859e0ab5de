package io.lumeo.server;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.cli.CliConsole;
import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.host.AttachmentController;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.local.StorageSystemLocator;
import io.lumeo.service.pool.OfflinePoolAuditor;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/// Replaces each file in a pool directory with a link or another user's file, then runs the
/// commands that use it. The first test fails for a new file until it is listed here. Needs root.
class HostileDirectoryIT {
  private static final int OTHER_USER = 54321;
  private static final FileTime LONG_AGO = FileTime.fromMillis(0);

  private static final String UP = "up DIR --rest 0 --data-size 8M --meta-size 1M";
  private static final String LIST = "volume list --dir DIR";
  private static final String CHANGE = "volume resize vol0 +1M --dir DIR";
  private static final String CHECK = "pool check --dir DIR";
  private static final String DUMP = "pool dump --dir DIR";
  private static final String REPAIR = "pool repair --into DIR/other --dry-run --dir DIR";
  private static final String MOUNT = "volume mount vol0 DIR --dry-run --dir DIR";

  /// The files that are read, with the commands that read them.
  private static final Map<String, List<String>> READ =
      Map.ofEntries(
          entry("pool.meta", List.of(UP, UP + " --read-only", LIST, CHANGE, CHECK, DUMP, REPAIR)),
          entry("pool.data", List.of(UP, LIST, CHANGE, REPAIR, "pool create --dir DIR")),
          entry("pool.catalog", List.of(UP, UP + " --read-only", LIST, CHANGE, REPAIR)),
          entry("pool.catalog.checksums", List.of(UP, UP + " --read-only", LIST, CHANGE)),
          entry("pool.catalog.generations", List.of(UP)),
          entry("server.json", List.of(UP, LIST, CHANGE, CHECK, DUMP, REPAIR, MOUNT)),
          entry("token", List.of(UP)),
          entry("lumeo.log", List.of(UP)),
          entry("first-start", List.of(UP)),
          entry("nbd.sock", List.of(UP)),
          entry("lumeo.yaml", List.of(UP, CHANGE)),
          entry("conf.d", List.of(UP, CHANGE)),
          entry("state", List.of(UP, CHANGE)));

  /// The files that are only written and then renamed.
  private static final Set<String> WRITTEN =
      Set.of("pool.catalog.new", "server.json.new", "token.new", "lumeo.yaml.new");

  @TempDir Path scratch;

  private Path pool;

  @BeforeEach
  void makeADirectory() throws IOException {
    pool = Files.createDirectory(scratch.resolve("pool"));
  }

  @Test
  void noFileIsForgotten() throws Exception {
    var made = new TreeSet<String>();
    try (var watch = pool.getFileSystem().newWatchService()) {
      pool.register(watch, ENTRY_CREATE);
      List.of(UP, CHANGE, CHECK, DUMP).forEach(this::ok);
      Files.createFile(pool.resolve("end"));
      while (!made.remove("end")) {
        var key = watch.take();
        key.pollEvents().forEach(event -> made.add(String.valueOf(event.context())));
        key.reset();
      }
    }
    assertThat(made).containsAll(WRITTEN);
    made.removeAll(WRITTEN);
    assertThat(made).isSubsetOf(READ.keySet());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void neitherALinkNorAnotherUsersFileIsRead(boolean link) throws IOException {
    ok(UP);
    for (var file : READ.entrySet()) {
      assertRefused(file.getKey(), link, file.getValue());
    }
    try (var _ = LumeoServer.start(ServerOptions.onFreePorts(pool))) {
      assertRefused("token", link, List.of(LIST, CHANGE, MOUNT));
    }
    ok(CHECK);
  }

  @Test
  void nothingIsWrittenThroughALink() throws IOException {
    var victim = Files.writeString(scratch.resolve("victim"), "root's");
    for (var name : WRITTEN) {
      Files.createSymbolicLink(pool.resolve(name), victim);
    }
    Files.createSymbolicLink(pool.resolve("pool.catalog.served"), victim);

    ok(UP);
    ok(
        "up DIR/other --rest 0 --read-only --meta DIR/pool.meta --data DIR/pool.data --catalog DIR/pool.catalog");

    assertThat(victim).hasContent("root's");
    assertThat(pool).isDirectoryNotContaining(Files::isSymbolicLink);
  }

  @Test
  void rootReadsAnotherUsersPoolButTakesNoOrdersFromIt() throws IOException {
    ok(UP);
    var secret = Files.write(scratch.resolve("secret"), new byte[4096]);
    ok("volume create window 1M --external-origin %s --dir DIR".formatted(secret));
    var record = Files.readString(pool.resolve("state/audit.jsonl"));
    giveAway();

    assertThat(ok(LIST)).contains("vol0");
    var before = ok(LIST);
    assertThat(run(CHANGE).output())
        .startsWith("lumeo: %s belongs to user %d".formatted(pool, OTHER_USER));
    assertThat(ok(LIST)).as("what cannot be recorded is not done").isEqualTo(before);
    assertThat(pool.resolve("state/audit.jsonl")).hasContent(record);
    var dump = Files.writeString(scratch.resolve("dump.xml"), ok(DUMP));
    assertThat(run("pool restore %s --yes --dir DIR".formatted(dump)).output())
        .startsWith("lumeo: %s belongs to user %d".formatted(pool, OTHER_USER));
    var up = run(UP);
    assertThat(up.output()).startsWith("lumeo: %s belongs to user %d".formatted(pool, OTHER_USER));
    assertThat(up.exitCode()).isEqualTo(8);
    try (var volumes = DirectoryPoolStorageSystem.files(pool).connect()) {
      assertThatThrownBy(() -> volumes.volumes().open("window"))
          .isInstanceOf(StorageException.Denied.class)
          .hasMessageContaining("cannot open external origin %s", secret);
    }
  }

  @Test
  void rootChangesAnotherUsersPoolOnlyWhileItIsServed() throws Exception {
    ok(UP);
    var record = Files.readString(pool.resolve("state/audit.jsonl"));
    var options = CommandLine.populateCommand(new StorageSystemOptions(), "--dir", pool.toString());
    StorageSystem system;
    try (var _ = LumeoServer.start(ServerOptions.onFreePorts(pool))) {
      Files.writeString(pool.resolve("lumeo.yaml"), "not read: [");
      giveAway();
      ok("volume create data 1M --dir DIR");
      ok("snapshot create data monday --dir DIR");
      ok("snapshot hold data@monday --dir DIR");
      assertThat(run("snapshot restore data@monday --file f --dry-run --dir DIR").output())
          .contains("copy f to");
      var located =
          new StorageSystemLocator(ProcessEnvironment.real(), options.selector()).locate("");
      system = located.configured().setup().system();
    }
    var data = system.inventory().volume("pool/data").orElseThrow();
    var plan = system.plan(new Change.Rename(data.uuid(), "late"));
    assertThatThrownBy(() -> system.apply(plan, ProgressMonitor.none()))
        .hasMessageContaining("its server has stopped");
    assertThat(pool.resolve("state/audit.jsonl")).hasContent(record);
  }

  /// Another user owns the directory, and root serves the socket that it names.
  @Test
  void otherUsersPoolIsNamedBeforeMountAndExposesNoForeignVolumes() throws IOException {
    try (var _ = LumeoServer.start(ServerOptions.onFreePorts(pool))) {
      giveAway();
      Files.setAttribute(pool.resolve("token"), "unix:uid", 0); // as if swapped after it was read
      var named = "the pool in %s belongs to user %d".formatted(pool, OTHER_USER);

      assertThat(run(MOUNT).output()).startsWith("would mount 'vol0' of user " + OTHER_USER);
      assertThat(run(MOUNT.replace("--dry-run ", "")).output())
          .startsWith("lumeo: confirmation required: " + named)
          .endsWith("use --yes to proceed\n");
      assertThat(run(MOUNT.replace("--dry-run", "--yes")).output())
          .startsWith("lumeo: " + named)
          .contains("its NBD socket is served by user root");
      assertThat(
              AttachmentController.forThisProcess()
                  .list(it -> pool.toString().equals(it.directory())))
          .isEmpty();
    }
  }

  /// The environment is queried after the directory check and before the read.
  @Test
  void aConfigurationThatAppearsAfterTheCheckIsNotObeyed() throws IOException {
    ok(UP);
    var record = Files.readString(pool.resolve("state/audit.jsonl"));
    giveAway();
    var file = pool.resolve("lumeo.yaml");
    var hidden = Files.move(file, pool.resolve("hidden")).toFile();
    var real = ProcessEnvironment.real();
    var racing =
        new ProcessEnvironment(
            _ -> {
              assertThat(!hidden.exists() || hidden.renameTo(file.toFile())).isTrue();
              return Optional.empty();
            },
            scratch.resolve("none.yaml"),
            scratch,
            real.connections(),
            real.time(),
            real.random());
    var out = new PrintWriter(Writer.nullWriter());
    var console =
        new CliConsole(new BufferedReader(Reader.nullReader()), out, out, () -> false, "lumeo");

    new OfflinePoolAuditor(racing, console::warn).begin(pool, "pool.repair").end(null, null);

    assertThat(file).exists();
    assertThat(pool.resolve("state/audit.jsonl")).hasContent(record);
  }

  /// Tampers with a file, runs the commands and restores the file.
  private void assertRefused(String name, boolean link, List<String> commands) throws IOException {
    var file = pool.resolve(name);
    boolean wasThere = Files.exists(file);
    if (!wasThere) {
      Files.createFile(file);
    }
    var target = link ? Files.move(file, scratch.resolve(name)) : file;
    if (link) {
      Files.createSymbolicLink(file, target);
    } else {
      Files.setAttribute(file, "unix:uid", OTHER_USER);
    }
    Files.setLastModifiedTime(target, LONG_AGO);

    for (var command : commands) {
      assertThat(run(command).output())
          .as(command)
          .contains(file + (link ? " is a link" : " belongs to user " + OTHER_USER));
    }
    assertThat(Files.getLastModifiedTime(target)).as(name).isEqualTo(LONG_AGO);

    Files.setAttribute(target, "unix:uid", 0);
    if (link) {
      Files.delete(file);
      Files.move(target, file);
    }
    if (!wasThere) {
      Files.delete(file);
    }
  }

  private void giveAway() throws IOException {
    try (var files = Files.walk(pool)) {
      for (var file : files.toList()) {
        Files.setAttribute(file, "unix:uid", OTHER_USER, NOFOLLOW_LINKS);
      }
    }
  }

  private String ok(String command) {
    var outcome = run(command);
    assertThat(outcome.exitCode()).as("%s: %s", command, outcome.output()).isZero();
    return outcome.output();
  }

  private LumeoProcess.Outcome run(String command) {
    return LumeoInProcess.run(command, pool);
  }
}

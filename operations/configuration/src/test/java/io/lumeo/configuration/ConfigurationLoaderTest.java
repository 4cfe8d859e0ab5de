package io.lumeo.configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.syntax.ConfigError;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.state.StateDatabaseLocation.SqliteFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigurationLoaderTest {
  private static final Instant START = Instant.parse("2026-03-01T12:00:00Z");

  @TempDir Path directory;
  private Path main;
  private Path more;
  private StateDatabase database;
  private Instant now = START;
  private ConfigurationHistory history;
  private ConfigurationLoader source;

  /// The location of the state database.
  StateDatabaseLocation place() {
    return new SqliteFile(directory.resolve("state.db"));
  }

  @BeforeEach
  void open() throws IOException {
    main = directory.resolve("etc/lumeo.yaml");
    more = directory.resolve("etc/conf.d");
    Files.createDirectories(more);
    database = StateDatabase.open(place());
    history = ConfigurationHistory.open(database, () -> now);
    source =
        new ConfigurationLoader(new ConfigurationDirectory(main), SampleConfig.READER, history);
  }

  @AfterEach
  void close() {
    database.close();
  }

  private void write(String text) throws IOException {
    Files.writeString(main, text);
  }

  private ConfigurationLoader.ReloadResult.Applied reload() {
    return (ConfigurationLoader.ReloadResult.Applied) source.reload("anna", "a test");
  }

  private List<String> refused(ConfigurationLoader.ReloadResult change) {
    assertThat(change).isInstanceOf(ConfigurationLoader.ReloadResult.Refused.class);
    return ((ConfigurationLoader.ReloadResult.Refused) change)
        .errors().stream().map(ConfigError::toString).toList();
  }

  private Duration poll() {
    return source.current().orElseThrow().monitors().pollInterval();
  }

  @Test
  void invalidFileKeepsPreviousConfiguration() throws IOException {
    write("monitors: {pollInterval: 5s}\n");
    assertThat(source.current()).isEmpty();
    reload();
    write("monitors: {pollInterval: 5}\n");
    assertThat(refused(source.reload("anna", "a slip")))
        .singleElement()
        .asString()
        .startsWith("lumeo.yaml:1:26: monitors.pollInterval: 5 has no unit");
    Files.delete(main);
    assertThat(refused(source.reload("anna", "gone")))
        .singleElement()
        .asString()
        .contains(main + " does not exist");
    assertThat(poll()).isEqualTo(Duration.ofSeconds(5));
    assertThat(history.versions()).hasSize(1);
  }

  @Test
  void everyVersionIsKeptWithItsAuthorAndTime() throws IOException {
    write("monitors: {pollInterval: 5s}\n");
    var first = reload().version();
    now = now.plusSeconds(60);
    assertThat(reload().version()).isEqualTo(first);
    write("monitors: {pollInterval: 6s}\n");
    Files.writeString(more.resolve("b.yaml"), "hosts: [{name: b, kind: lvm}]\n");
    Files.writeString(more.resolve("a.yaml"), "hosts: [{name: a, kind: lvm}]\n");
    Files.writeString(more.resolve(".hidden.yaml"), "nonsense\n");
    Files.writeString(more.resolve("a.yaml~"), "nonsense\n");
    var second =
        ((ConfigurationLoader.ReloadResult.Applied) source.reload("bert\u001b[31m", "more hosts"));
    assertThat(second.configuration().hosts())
        .extracting(HostSettings::name)
        .containsExactly("a", "b");
    assertThat(history.versions())
        .containsExactly(
            new ConfigurationHistory.Version(
                2, START.plusSeconds(60), "bert\uFFFD[31m", "more hosts", second.version().hash()),
            new ConfigurationHistory.Version(1, START, "anna", "a test", first.hash()));
    assertThat(
            ConfigurationDiff.between(
                "version 1",
                history.sources(1).orElseThrow(),
                "version 2",
                history.sources(2).orElseThrow()))
        .isEqualTo(
            """
            --- lumeo.yaml (version 1)
            +++ lumeo.yaml (version 2)
            @@ -1,1 +1,1 @@
            -monitors: {pollInterval: 5s}
            +monitors: {pollInterval: 6s}
            --- conf.d/a.yaml (version 1)
            +++ conf.d/a.yaml (version 2)
            @@ -0,0 +1,1 @@
            +hosts: [{name: a, kind: lvm}]
            --- conf.d/b.yaml (version 1)
            +++ conf.d/b.yaml (version 2)
            @@ -0,0 +1,1 @@
            +hosts: [{name: b, kind: lvm}]
            """);
    assertThat(history.sources(7)).isEmpty();
    assertThat(ConfigurationHistory.view(database).versions()).hasSize(2);
  }

  @Test
  void rollbackCreatesNewVersion() throws IOException {
    write("monitors: {pollInterval: 5s}\n");
    Files.setPosixFilePermissions(main, PosixFilePermissions.fromString("rw-r-----"));
    Files.writeString(more.resolve("a.yaml"), "hosts: [{name: a, kind: lvm}]\n");
    reload();
    write("monitors: {pollInterval: 6s}\n");
    Files.delete(more.resolve("a.yaml"));
    Files.writeString(more.resolve("b.yaml"), "hosts: [{name: b, kind: lvm}]\n");
    reload();
    write("monitors: {pollInterval: nonsense}\n");

    assertThat(source.rollBack(1, "bert", "was better"))
        .isInstanceOf(ConfigurationLoader.ReloadResult.Applied.class);
    assertThat(poll()).isEqualTo(Duration.ofSeconds(5));
    assertThat(Files.readString(main)).isEqualTo("monitors: {pollInterval: 5s}\n");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(main)))
        .isEqualTo("rw-r-----");
    assertThat(more).isDirectoryContaining("glob:**/a.yaml");
    assertThat(more).isDirectoryNotContaining("glob:**/b.yaml");
    assertThat(history.versions())
        .extracting(ConfigurationHistory.Version::reason)
        .containsExactly(
            "rollback to version 1: was better",
            "saved before rollback to version 1",
            "a test",
            "a test");
    assertThat(history.sources(3).orElseThrow().getFirst().text()).contains("nonsense");

    assertThat(refused(source.rollBack(3, "bert", "why not")))
        .singleElement()
        .asString()
        .contains("nonsense");
    assertThat(refused(source.rollBack(99, "bert", "why not")))
        .singleElement()
        .asString()
        .contains("version 99 does not exist");
    assertThat(poll()).isEqualTo(Duration.ofSeconds(5));
  }

  @Test
  void removedFileIsRestored() throws IOException {
    write("monitors: {pollInterval: 5s}\n");
    reload();
    Files.delete(main);
    assertThat(source.rollBack(1, "bert", "it is gone"))
        .isInstanceOf(ConfigurationLoader.ReloadResult.Applied.class);
    assertThat(main).hasContent("monitors: {pollInterval: 5s}\n");
  }

  @Test
  void aSourceThatCannotBeReadIsNamed() throws IOException {
    var reader = new ConfigurationDirectory(main);
    assertThatThrownBy(reader::read).hasMessageContaining(main + " does not exist");
    Files.createDirectory(main);
    assertThatThrownBy(reader::read).hasMessageContaining("is not a file");
    Files.delete(main);
    Files.write(main, new byte[] {(byte) 0xFF, 0});
    assertThatThrownBy(reader::read).hasMessageContaining("is not UTF-8");
    Files.write(main, new byte[(4 << 20) + 1]);
    assertThatThrownBy(reader::read).hasMessageContaining("is larger than");
    write("");
    for (int i = 0; i < 201; i++) {
      Files.createFile(more.resolve("%03d.yaml".formatted(i)));
    }
    assertThatThrownBy(reader::read).hasMessageContaining("has more than 200 files");
    var outside = List.of(new ConfigSourceFile("conf.d/../../x.yaml", ""));
    assertThatThrownBy(() -> reader.replace(outside))
        .hasMessageContaining("is not a configuration file");
  }

  @Test
  void withoutConfDTheMainFileIsAll() throws IOException {
    Files.delete(more);
    write("state: /a\n");
    assertThat(new ConfigurationDirectory(main).read())
        .containsExactly(new ConfigSourceFile("lumeo.yaml", "state: /a\n"));
  }

  /// Root may write every directory, so a file stands in the way.
  @Test
  void onlyTheFilesThatWouldChangeMustBeWritable(@TempDir Path other) throws Exception {
    var files = new ConfigurationDirectory(Files.writeString(other.resolve("lumeo.yaml"), "a"));
    var changed = new ConfigSourceFile("lumeo.yaml", "b");
    var more = List.of(changed, new ConfigSourceFile("conf.d/more.yaml", "c"));
    files.checkReplaceable(more);
    Files.createFile(other.resolve("conf.d"));

    files.checkReplaceable(List.of(changed));
    assertThatThrownBy(() -> files.checkReplaceable(more))
        .hasMessageContaining("more.yaml; nothing was changed");
    assertThat(other.resolve("lumeo.yaml")).hasContent("a");
  }
}

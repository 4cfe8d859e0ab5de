package io.lumeo.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.settings.BackupSettings;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ConfigurationImporterTest {
  private static final List<String> LOST =
      List.of(
          """
          hosts: [{name: db1, kind: lvm}]
          policies:
            - id: db
              volumes: [{host: db1, pool: vg0}]
              except: [{pool: scratch}]
              schedule: "@daily"
              retention: {last: 3}
              before: [{command: [/bin/sync]}]
              backups: [{name: usb}]
          metrics: {port: 1234}
          monitors: {pollInterval: 20s}
          """,
          """
          repositories:
            - {name: usb, address: /mnt/usb/, password: "env:PASSWORD"}
            - {name: nas, address: /mnt/nas, passwordFile: /var/lib/lumeo/nas.password}
          """);
  private static final List<ConfigSourceFile> NEW =
      List.of(
          new ConfigSourceFile(
              "lumeo.yaml",
              "state: /pool/state\nhosts: [{name: local, kind: pool, directory: /pool}]\nmetrics: {port: 0}\n"));

  @Test
  void policiesFollowTheirVolumesToAnotherKindOfSystem() throws Exception {
    var result = importInto(NEW);
    var policy = parse(result.sources()).policy("db");

    assertThat(policy.volumes()).map(Object::toString).containsExactly("local:pool/*");
    assertThat(policy.except()).map(Object::toString).containsExactly("*:scratch/*");
    assertThat(policy.backups().getFirst().repository().address()).isEqualTo("/media/usb");
    assertThat(parse(result.sources()).monitors().pollInterval()).hasSeconds(20);
    assertThat(HostAccessSettings.describe(NEW, result.sources()))
        .hasSize(3)
        .asString()
        .contains("/bin/sync", "/mnt/nas");
    assertThat(result.secrets())
        .containsOnlyKeys("/pool/state/usb.password", "/pool/state/nas.password");
    assertThat(result.kept()).containsExactly("metrics");
  }

  @Test
  void aSecondImportChangesNothing() throws Exception {
    var first = importInto(NEW).sources();

    assertThat(importInto(first).sources()).isEqualTo(first);
  }

  @Test
  void anImportedPolicyCanGetAnotherRepository() throws Exception {
    var sources = importInto(NEW).sources();
    var change =
        new PolicyChange(
            List.of(),
            null,
            null,
            null,
            null,
            Map.of(),
            null,
            List.of("usb", "nas"),
            List.of(),
            Map.of(),
            null,
            Map.of());

    var changed = parse(new PolicyEditor(sources, parse(sources)).change("db", change));

    assertThat(changed.policy("db").backups())
        .map(BackupSettings::repository)
        .isEqualTo(changed.allRepositories());
  }

  private static ConfigurationImporter.ImportResult importInto(List<ConfigSourceFile> files)
      throws StorageException {
    var importer = new ConfigurationImporter(LOST, "db1");
    importer.moveSystem(parse(files).hosts().getFirst(), "pool");
    importer.moveState(Path.of("/pool/state"));
    importer.moveRepository(
        "/mnt/usb", "/media/usb", Map.of("passwordFile", "/pool/state/usb.password"));
    return importer.importInto(files);
  }

  private static Configuration parse(List<ConfigSourceFile> files) {
    var result = new ConfigurationReader().read(files);
    assertThat(result).isInstanceOf(ConfigParseResult.Valid.class);
    return ((ConfigParseResult.Valid) result).configuration();
  }
}

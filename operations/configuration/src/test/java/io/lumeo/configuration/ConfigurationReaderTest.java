package io.lumeo.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.AlertRule;
import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.BuiltInAlertRules;
import io.lumeo.alerts.channel.NotificationChannel;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.alerts.channel.SmtpChannel;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.configuration.settings.CommandHook;
import io.lumeo.configuration.settings.Glob;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.ListenAddress;
import io.lumeo.configuration.settings.OidcSettings;
import io.lumeo.configuration.settings.ReportSettings;
import io.lumeo.configuration.settings.ScheduleSettings;
import io.lumeo.configuration.settings.ServerSettings;
import io.lumeo.configuration.settings.SnapshotSettings;
import io.lumeo.configuration.settings.TrashSettings;
import io.lumeo.configuration.syntax.BoundedYamlParser;
import io.lumeo.configuration.syntax.ConfigError;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.configuration.syntax.InvalidConfigValueException;
import io.lumeo.policies.GrowthRule;
import io.lumeo.policies.MinFreeSpaceRule;
import io.lumeo.policies.RetentionCalendarPeriod;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.policies.SizeOrPercent;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Severity;
import io.lumeo.state.StateDatabaseLocation.PostgresDatabase;
import io.lumeo.state.StateDatabaseLocation.SqliteFile;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigurationReaderTest {

  private static final String TWO_HOSTS =
      """
      hosts:
        - {name: alpha, kind: lvm}
        - {name: backup, kind: lvm, ssh: backup}
        - {name: images, kind: pool, directory: /srv/images}
      policies:
        - id: homes
          schedule: '@daily'
          volumes: [{host: alpha, pool: vg0}]
          copies:
            - %s
      """;

  private static List<String> copyErrors(String copies) {
    return SampleConfig.errors(TWO_HOSTS.formatted(copies));
  }

  @Test
  void destinationMustBeAnotherPoolOfKnownHost() {
    assertThat(copyErrors("{to: backup, pool: vg1/copies}")).isEmpty();
    assertThat(copyErrors("{to: images}")).isEmpty();
    assertThat(copyErrors("{to: backups, pool: vg1/copies}"))
        .containsExactly(
            "10:14: policies[homes].copies[0].to: unknown system 'backups'; did you mean 'backup'?");
    assertThat(copyErrors("{to: backup, pool: a/b/c}"))
        .singleElement()
        .asString()
        .startsWith("10:28: policies[homes].copies[0].pool: ")
        .contains("is not a thin pool, such as vg0/thin");
    assertThat(copyErrors("{to: backup}")).isEmpty();
    assertThat(copyErrors("{to: backup, pool: copies}")).isEmpty();
    assertThat(copyErrors("{to: alpha, pool: vg0/thin}")).isEmpty();
    assertThat(
            SampleConfig.errors(
                TWO_HOSTS
                    .formatted("{to: alpha, pool: vg0/thin}")
                    .replace("pool: vg0}", "pool: thin}")))
        .singleElement()
        .asString()
        .startsWith("10:9: ")
        .endsWith(
            "also holds the policy's volumes, so one failure would destroy both; choose"
                + " another pool");
    assertThat(copyErrors("{to: backup, pool: vg1/a}\n      - {to: backup, pool: vg1/b}"))
        .containsExactly("11:9: policies[homes].copies[1]: duplicate destination 'backup'");
    assertThat(
            SampleConfig.errors(
                TWO_HOSTS.formatted("{to: backup, pool: vg1/a}").replace("homes", "h".repeat(60))))
        .singleElement()
        .asString()
        .contains("longer than 63 characters");
  }

  @Test
  void parsesExample() throws IOException {
    var read = SampleConfig.valid(SampleConfig.example());
    assertThat(read.state()).isEqualTo(Path.of("/var/lib/lumeo"));
    assertThat(read.audit().anchor()).contains(Path.of("/mnt/other/lumeo.anchor"));
    assertThat(read.audit().rotateAtBytes()).isEqualTo(64L << 20);
    assertThat(read.hosts().getLast().location().kind()).isEqualTo("lumeofs");
    assertThat(read.hosts().subList(0, read.hosts().size() - 1))
        .containsExactly(
            new HostSettings("this-host", new HostSettings.LocalLvm(Duration.ofMinutes(2))),
            new HostSettings(
                "db1",
                new HostSettings.RemoteLvm("lumeo@db1.example.com", Duration.ofMinutes(2), true)),
            new HostSettings(
                "backup",
                new HostSettings.RemoteLvm("root@backup.example.com", Duration.ofMinutes(2))),
            new HostSettings("images", new HostSettings.LumeoPool(Path.of("/srv/lumeo/images"))));

    var databases = read.policies().getFirst();
    assertThat(databases.id()).isEqualTo("databases");
    assertThat(databases.together()).isTrue();
    assertThat(databases.timetable())
        .isEqualTo(
            new ScheduleSettings(
                "15 * * * *",
                ZoneId.of("Europe/Berlin"),
                Duration.ofMinutes(2),
                Optional.of(Duration.ofMinutes(30))));
    assertThat(databases.retention().count(RetentionCalendarPeriod.HOUR)).isEqualTo(24);
    assertThat(databases.retention().limit()).isEqualTo(200);
    assertThat(databases.snapshot().kind()).isEqualTo(SnapshotSettings.Kind.THIN);
    assertThat(databases.minimumFree())
        .contains(
            new MinFreeSpaceRule(
                new SizeOrPercent.Percent(10), MinFreeSpaceRule.Action.DELETE_OLDEST));
    assertThat(databases.before())
        .containsExactly(
            new CommandHook(
                List.of("/usr/local/bin/pg-checkpoint", "main"), Duration.ofSeconds(20)));
    assertThat(databases.verification().orElseThrow().sentinels())
        .containsExactly(Path.of("/PG_VERSION"));
    var copies = databases.copies().getFirst();
    assertThat(copies.id()).isEqualTo("databases.on.backup");
    assertThat(copies.pool()).contains("vg1/copies");
    assertThat(copies.retention().count(RetentionCalendarPeriod.DAY)).isEqualTo(30);
    assertThat(copies.maximumAge()).isEqualTo(Duration.ofDays(2));
    assertThat(read.policyIds()).contains("databases", "databases.on.backup");
    assertThat(read.policiesOn("backup")).hasSize(read.policies().size() + 1);
    assertThat(read.policiesOn("db1")).isEqualTo(read.policies());
    assertThat(databases.ping())
        .contains(new SecretSource.InFile(Path.of("/etc/lumeo/databases.ping")));
    assertThat(databases.timetable().of("databases").next(Instant.parse("2026-01-01T10:15:00Z")))
        .isEqualTo("2026-01-01T11:15:00Z");

    var root = read.policies().getLast();
    assertThat(root.snapshot())
        .isEqualTo(
            new SnapshotSettings(
                SnapshotSettings.Kind.CLASSIC,
                Optional.of(new SizeOrPercent.Percent(20)),
                Optional.of(new SizeOrPercent.Percent(50)),
                2,
                Optional.of(SnapshotSettings.OriginGrowth.KEEP),
                false,
                true));
    assertThat(read.trash()).isEqualTo(TrashSettings.defaults());
    assertThat(root.retention().last()).isOne();
    assertThat(root.retention().minimum()).isOne();

    var growth = read.growth();
    assertThat(growth.getFirst().target())
        .isEqualTo(new GrowthSettings.PoolTarget(new Glob("vg0/thin")));
    assertThat(growth.getFirst().maximumBytes()).contains(2L << 40);
    assertThat(growth.getFirst().leadTime()).isEqualTo(Duration.ofDays(3));
    assertThat(growth.getFirst().metadata().orElseThrow().thresholdPercent()).isEqualTo(70);
    assertThat(growth.get(1).target())
        .isEqualTo(
            new GrowthSettings.VolumeTarget(
                new Glob("vg0/home"),
                GrowthSettings.FileSystemAction.GROW,
                Optional.of(Path.of("/home"))));
    assertThat(growth.get(2).mode()).isEqualTo(GrowthRule.Mode.DELEGATE);

    assertThat(read.trim().getFirst().timetable().jitter()).isEqualTo(Duration.ofMinutes(30));
    assertThat(read.monitors().limits().getFirst().latency()).contains(Duration.ofMillis(20));
    assertThat(read.alerts().rules())
        .contains(
            BuiltInAlertRules.of(ProblemCode.POOL_FULL_SOON)
                .withSteps(List.of(new AlertRule.Step(Severity.WARNING, 14 * 86_400))));
    assertThat(read.alerts().silences().getFirst().until())
        .isEqualTo(Instant.parse("2026-12-27T06:00:00Z"));
    assertThat(read.channels())
        .extracting(NotificationChannel::name)
        .containsExactly("team", "on-call", "prometheus", "pager");
    assertThat(((SmtpChannel) read.channels().getFirst()).port()).isEqualTo(587);
    assertThat(read.reports().getFirst().content())
        .containsExactly(
            ReportSettings.Content.PROBLEMS,
            ReportSettings.Content.SIZES,
            ReportSettings.Content.GROWTH,
            ReportSettings.Content.FORECASTS,
            ReportSettings.Content.ACTIONS);
  }

  @Test
  void everyRuleOfTheTableCanBeNamedAndKeepsItsDefaults() {
    var all = ProblemCode.alerts().stream().map(code -> code.id() + ": {enabled: true}").toList();
    assertThat(
            SampleConfig.valid("alerts: {rules: {%s}}".formatted(String.join(", ", all))).alerts())
        .isEqualTo(AlertSettings.defaults());
  }

  @Test
  void omittedKeysUseDefaults() {
    for (var empty : List.of("", "# nothing\n", "hosts: []\n")) {
      var read = SampleConfig.valid(empty);
      assertThat(read.state()).isEqualTo(Path.of("/var/lib/lumeo"));
      assertThat(read.monitors().pollInterval()).isEqualTo(Duration.ofSeconds(15));
      assertThat(read.monitors().iopsDropPercent()).isEqualTo(50);
      assertThat(read.monitors().latency()).isEqualTo(Duration.ofMillis(100));
      assertThat(read.metrics().port()).isZero();
      assertThat(read.alerts()).isEqualTo(AlertSettings.defaults());
    }
    var policy =
        SampleConfig.valid("policies: [{id: p, volumes: [{name: home}], schedule: '@daily'}]")
            .policies()
            .getFirst();
    assertThat(policy.retention())
        .isEqualTo(RetentionPolicy.defaults(policy.id()).withZone(ZoneId.of("UTC")));
    assertThat(policy.timetable().zone()).isEqualTo(ZoneId.of("UTC"));
  }

  @Test
  void reportsAllErrorsWithPositions() {
    assertThat(
            SampleConfig.errors(
                """
                state: var/lib
                host:
                  - name: a
                hosts:
                  - name: this host
                    kind: lvm
                  - name: pool1
                    kind: pol
                  - kind: pool
                    directory: /srv/../etc
                policies:
                  - id: p
                    volumes: [{host: nowhere, nam: x}]
                    schedule: 1 2 ! 4 5
                    zone: Europe/Berlni
                    jitter: 30
                    retention:
                      dayly: 3
                      weekly: some
                      minKeep: 5
                      limit: 3
                      weekly: 4
                growth:
                  - name: g
                    threshold: 80
                    step: 10XB
                alerts:
                  channels: [nobody]
                reports: weekly
                """))
        .containsExactly(
            "1:8: state: 'var/lib' is not an absolute path",
            "2:1: host: unknown key; did you mean 'hosts'?",
            "5:11: hosts[this host].name: 'this host' is not a name (letters, digits and . _ - +, a"
                + " letter or digit first)",
            "8:11: hosts[pool1].kind: expected one of lvm, pool, ceph, lumeofs but found the text 'pol'; did you"
                + " mean 'pool'?",
            "9:5: hosts[2]: the key 'name' is missing: the system name, used by other sections",
            "10:16: hosts[2].directory: '/srv/../etc' must not contain . or .. components",
            "13:22: policies[p].volumes[0].host: unknown system 'nowhere'",
            "13:31: policies[p].volumes[0].nam: unknown key; did you mean 'name'?",
            "14:19: policies[p].schedule: '1 2 ! 4 5' is not a valid schedule:"
                + " unexpected \"!\"; expected a day of the month",
            "15:11: policies[p].zone: 'Europe/Berlni' is not an IANA time zone; did you"
                + " mean 'Europe/Berlin'?",
            "16:13: policies[p].jitter: 30 has no unit; expected a duration such as 100ms, 30s, 5m,"
                + " 1h30m, 7d or 2w",
            "18:7: policies[p].retention.dayly: unknown key; did you mean 'daily'?",
            "19:15: policies[p].retention.weekly: expected an integer from 0 to 100000 but"
                + " found the text 'some'",
            "20:7: policies[p].retention.minKeep: retention rule 'minKeep' keeps 5 snapshots, but the snapshot limit"
                + " is 3; raise the limit",
            "21:7: policies[p].retention.limit: retention rule 'daily' keeps 7 snapshots, but the snapshot limit is"
                + " 3; raise the limit",
            "21:7: policies[p].retention.limit: retention rule 'monthly' keeps 12 snapshots, but the snapshot limit"
                + " is 3; raise the limit",
            "22:7: duplicate key 'weekly': already defined on line 19",
            "24:5: growth[g]: needs one of 'pool', 'volume', 'store'",
            "25:16: growth[g].threshold: 80 has no unit; expected a percentage such as 80%",
            "26:11: growth[g].step: '10XB' has the unknown unit 'XB'; use B, KiB, MiB, GiB, TiB, PiB or EiB",
            "28:14: alerts.channels[0]: unknown channel 'nobody'",
            "29:10: reports: expected a list ('- …' lines or [ … ]) but found the text 'weekly'");
  }

  @Test
  void reportsColumnOfScheduleError() {
    var policy = "policies: [{id: p, volumes: [{name: a}], schedule: %s}]\n";
    assertThat(SampleConfig.errors(policy.formatted("1 2 ! 4 5")))
        .singleElement()
        .asString()
        .startsWith("1:56: policies[p].schedule");
    assertThat(SampleConfig.errors(policy.formatted("'1 2 ! 4 5'")))
        .singleElement()
        .asString()
        .startsWith("1:57: ");
    // Where an escape moves the characters, it is that of the value.
    assertThat(SampleConfig.errors(policy.formatted("\"1\\x202 ! 4 5\"")))
        .singleElement()
        .asString()
        .startsWith("1:52: ");
  }

  @Test
  void rejectsConflictingSettings() {
    assertThat(
            SampleConfig.errors(
                """
                hosts: [{name: a, kind: lvm}]
                growth:
                  - {name: one, pool: vg0/thin}
                  - {name: two, host: a, pool: vg0/*, mode: delegate}
                  - {name: three, pool: vg0/thin}
                  - {name: four, volume: vg0/a, mode: delegate}
                  - {name: five, volume: vg0/b, step: 10GiB, maximum: 5GiB}
                  - {name: six, store: vg0/s, mode: delegate, reserve: 1GiB, mountPoint: /x}
                  - {name: seven, pool: p, volume: v}
                  - {name: eight, volume: c, metadata: {step: 3GiB, maximum: 3GiB}}
                  - {name: nine, pool: x, step: 0%}
                policies:
                  - id: p
                    volumes: [{name: a}]
                    schedule: '@daily'
                    snapshot: {kind: thin, store: 10%}
                  - id: q
                    volumes: [{name: a}]
                    schedule: '@daily'
                    snapshot: {kind: classic, store: 10%, storeMaximum: 5%}
                    retention: {daily: 0, weekly: 0, monthly: 0}
                monitors: {pollInterval: 2m}
                alerts:
                  rules:
                    pool-data-full: {warning: 95%}
                    file-system-full: {critical: 20%}
                  silences:
                    - {until: 2026-01-01T00:00:00Z, from: 2026-02-01T00:00:00Z, author: a, reason: b}
                """))
        .extracting(text -> text.replaceFirst(":\\d+: ", ": "))
        .containsExactly(
            "4: growth[two].pool: pool vg0/* has conflicting modes: delegate here and"
                + " managed at 3:17",
            "5: growth[three].pool: pool vg0/thin already has a rule at 3:17, so this rule"
                + " would never apply",
            "5: growth[three].pool: pool vg0/thin has conflicting modes: managed here and"
                + " delegate at 4:26",
            "6: growth[four].mode: LVM auto-extends only pools and snapshots; use mode"
                + " 'managed' for volumes",
            "7: growth[five].maximum: must be larger than the step",
            "8: growth[six].reserve: is not supported by LVM auto-extend; remove it or use"
                + " mode 'managed'",
            "8: growth[six].mountPoint: only volumes have a file system; use this key"
                + " together with 'volume'",
            "9: growth[seven].volume: only one of 'pool', 'volume', 'store' is allowed;"
                + " 'pool' is already set",
            "10: growth[eight].metadata: only pools have metadata; use this key together"
                + " with 'pool'",
            "10: growth[eight].metadata.maximum: must be larger than the step",
            "11: growth[nine].step: '0%' must be greater than 0",
            "16: policies[p].snapshot.store: a thin snapshot has no store; remove the key"
                + " or set kind to classic",
            "20: policies[q].snapshot.storeMaximum: must not be less than 'store'",
            "21: policies[q].retention: keeps only the minimum; set hourly, daily, weekly,"
                + " monthly, yearly, last, or within",
            "22: monitors.pollInterval: maxPollInterval (1m) must not be shorter than"
                + " pollInterval (2m)",
            "25: alerts.rules.pool-data-full.warning: the warning threshold of"
                + " pool-data-full (95%) must be reached before the critical threshold (90%)",
            "26: alerts.rules.file-system-full.critical: the warning threshold of"
                + " file-system-full (10%) must be reached before the critical threshold (20%)",
            "28: alerts.silences[0].until: must be later than 'from'");
  }

  @Test
  void parsesPostgresUrl() throws IOException {
    var secrets = new SecretReader(name -> Optional.of("value of " + name));
    assertThat(SampleConfig.valid("state: /s").stateLocation(secrets))
        .isEqualTo(new SqliteFile(Path.of("/s/state.db")));

    var line = "{state: /s, database: 'postgresql://lumeo@db/state?sslmode=require'";
    var place = (PostgresDatabase) SampleConfig.valid(line + "}").stateLocation(secrets);
    assertThat(place).hasToString("postgresql://lumeo@db/state");
    assertThat(place.address().options()).containsEntry("sslmode", "require");
    assertThat(place.formerFile()).isEqualTo(Path.of("/s/state.db"));
    assertThat(place.password().read()).isEmpty();
    place =
        (PostgresDatabase)
            SampleConfig.valid(line + ", databasePassword: env:PG}").stateLocation(secrets);
    assertThat(place.password().read()).contains("value of PG");

    assertThat(
            SampleConfig.errors(
                "{database: 'postgresql://lumeo:hunter2@db/state', databasePassword: env:A,"
                    + " databasePasswordFile: /b}"))
        .containsExactly(
            "1:12: database: the value (redacted) must not contain a password, because"
                + " other users could read it",
            "1:76: databasePasswordFile: only one of 'databasePassword',"
                + " 'databasePasswordFile' is allowed; 'databasePassword' is already set");
    assertThat(SampleConfig.errors("databasePassword: env:A"))
        .containsExactly("1:1: databasePassword: requires 'database'");
  }

  @Test
  void serverDefaultsToLoopback() {
    assertThat(SampleConfig.valid("").server())
        .isEqualTo(
            new ServerSettings(
                new ListenAddress("127.0.0.1", 9000),
                List.of(),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false));
    assertThat(SampleConfig.valid("server: {}").server())
        .isEqualTo(SampleConfig.valid("").server());
    var configured =
        SampleConfig.valid(
                """
                server:
                  listen: '[2001:db8::1]:443'
                  names: [storage.example.com]
                  proxies: [192.0.2.1, '2001:db8::1']
                  tls: {certificate: /c, key: /k}
                  pool: {directory: /srv/p, nbd: 'localhost:10809', socket: /run/nbd}
                """)
            .server();
    assertThat(configured)
        .isEqualTo(
            new ServerSettings(
                new ListenAddress("2001:db8::1", 443),
                List.of("storage.example.com"),
                List.of(InetAddress.ofLiteral("192.0.2.1"), InetAddress.ofLiteral("2001:db8::1")),
                Optional.of(new ServerSettings.Tls(Path.of("/c"), Path.of("/k"))),
                Optional.empty(),
                Optional.of(
                    new ServerSettings.ServedPool(
                        Path.of("/srv/p"),
                        new ServerSettings.TcpNbd(new ListenAddress("localhost", 10809)),
                        Optional.of(Path.of("/run/nbd")))),
                false));
    assertThat(configured.listen()).hasToString("[2001:db8::1]:443");
  }

  @Test
  void parsesOidcProvider() {
    var configured =
        SampleConfig.valid(
                """
                server:
                  oidc:
                    name: Example
                    issuer: https://login.example.com/
                    client: lumeo
                    secret: env:LUMEO_OIDC
                    caCertificate: /etc/ssl/house.pem
                    roles: {claim: realm_access.roles, operator: [storage, db admins]}
                """)
            .server()
            .oidc();

    assertThat(configured)
        .contains(
            new OidcSettings(
                "Example",
                URI.create("https://login.example.com/"),
                "lumeo",
                Optional.of(new SecretSource.InEnvironment("LUMEO_OIDC")),
                Optional.of(Path.of("/etc/ssl/house.pem")),
                List.of("profile", "email"),
                new OidcSettings.RoleMapping(
                    "realm_access.roles", List.of(), List.of("storage", "db admins"), List.of())));
  }

  @Test
  void rejectsInsecureOrRolelessProvider() {
    assertThat(
            SampleConfig.errors(
                """
                server:
                  oidc:
                    name: Example
                    issuer: http://login.example.com
                    client: lumeo
                    secret: hunter2
                    secretFile: /s
                    roles: {claim: groups}
                """))
        .anySatisfy(error ->
            assertThat(error)
                .startsWith("4:5: server.oidc.issuer: http://login.example.com is not protected"))
        .anySatisfy(error -> assertThat(error).startsWith("6:13: server.oidc.secret: "))
        .anySatisfy(
            error -> assertThat(error).startsWith("7:5: server.oidc.secretFile: only one of"))
        .anySatisfy(
            error -> assertThat(error).startsWith("8:12: server.oidc.roles: must assign a role"))
        .hasSize(4)
        .noneMatch(error -> error.contains("hunter2"));
    assertThat(
            SampleConfig.errors(
                "server: {oidc: {name: a, issuer: 'http://localhost:8080', client: b, roles:"
                    + " {viewer: [c]}}}"))
        .isEmpty();
  }

  @Test
  void theServerIsNotOpenToOthersWithoutTls() {
    assertThat(
            SampleConfig.errors(
                """
                server:
                  listen: 0.0.0.0:9000
                  pool: {directory: /srv/p, nbd: '192.0.2.1:10809'}
                """,
                """
                server: {tls: {certificate: /c}}
                """))
        .containsExactly(
            "conf.d/1.yaml:1:15: server.tls: the key 'key' is missing: the private key in"
                + " PEM format");
    assertThat(SampleConfig.errors("server: {listen: '0.0.0.0:9000'}"))
        .containsExactly(
            "1:10: server.listen: 0.0.0.0:9000 is reachable from other machines, and"
                + " passwords would be sent unencrypted; configure 'tls', or listen on 127.0.0.1");
    assertThat(SampleConfig.errors("server: {listen: '127.0.0.1:70000'}"))
        .containsExactly(
            "1:29: server.listen: '127.0.0.1:70000' has an invalid port: the maximum is 65535");
  }

  @Test
  void delegatedRulesAreLimitedToLvmFeatures() {
    assertThat(
            SampleConfig.errors(
                """
                growth:
                  - {name: a, pool: vg0/a, mode: delegate, threshold: 40%, step: 10GiB}
                  - {name: b, pool: vg0/b, mode: delegate, threshold: 50%, step: 10%}
                """))
        .extracting(text -> text.replaceFirst(":\\d+: ", ": "))
        .containsExactly(
            "2: growth[a].threshold: must be at least 50% in mode 'delegate'",
            "2: growth[a].step: must be a percentage in mode 'delegate'");
  }

  @Test
  void validatesChannels() {
    assertThat(
            SampleConfig.errors(
                """
                channels:
                  - {name: am, kind: alertmanager, url: 'ftp://x'}
                  - {name: sm, kind: smtp, server: m, security: none, user: u, passwordFile: /p,
                     from: a@b.c, to: [d@e.f]}
                  - {name: sn, kind: smtp, server: m, user: u, from: nobody, to: []}
                  - {name: wh, kind: webhook, url: 'https://u:p@example.com'}
                  - {name: wi, kind: webhook, url: 'https://', urlFile: /x}
                  - {name: co, kind: command, command: [page, --token=hunter2]}
                  - {name: co, kind: command, command: [/page]}
                  - {name: xx}
                  - {name: yy, kind: [a]}
                reports:
                  - {name: r, schedule: '@weekly', channels: [am, co, c0]}
                """))
        .extracting(text -> text.replaceFirst(":\\d+: ", ": "))
        .containsExactly(
            "2: channels[am].url: 'ftp://x' must start with https:// or http://",
            "3: channels[sm].security: the password would be sent unencrypted; use"
                + " starttls or tls",
            "5: channels[sn]: needs both 'user' and 'passwordFile', or neither",
            "5: channels[sn].from: 'nobody' is not a mail address such as ops@example.com",
            "5: channels[sn].to: must not be an empty list",
            "6: channels[wh].url: the value (redacted) must not contain a user or"
                + " password; use the dedicated keys",
            "7: channels[wi].url: the value (redacted) is not a valid URL",
            "7: channels[wi].urlFile: only one of 'url', 'urlFile' is allowed; 'url' is"
                + " already set",
            "8: channels[co].command[0]: 'page' is not an absolute path",
            "8: channels[co].command[1]: appears to contain a secret, which would be"
                + " visible in the process list; have the command read it from a file",
            "9: channels[co].name: channel 'co' is already defined at 8:12; choose another name",
            "10: channels[xx]: the key 'kind' is missing: one of webhook, smtp, alertmanager,"
                + " command",
            "11: channels[yy].kind: expected one of webhook, smtp, alertmanager, command but found"
                + " a list",
            "13: reports[r].channels[0]: Alertmanager accepts alerts, not reports",
            "13: reports[r].channels[2]: unknown channel 'c0'; did you mean 'co'?");
  }

  @Test
  void filesOfConfDAreAddedAndMayNotContradict() {
    var main = "state: /a\nhosts: [{name: a, kind: lvm}]\nmonitors: {pollInterval: 5s}\n";
    var read =
        SampleConfig.valid(
            main,
            "hosts: [{name: b, kind: lvm}]\nmonitors: {latency: 50ms}\n",
            "trim: [{name: t, volumes: [{host: b}], schedule: '@daily'}]\n");
    assertThat(read.hosts()).extracting(HostSettings::name).containsExactly("a", "b");
    assertThat(read.monitors().pollInterval()).isEqualTo(Duration.ofSeconds(5));
    assertThat(read.monitors().latency()).isEqualTo(Duration.ofMillis(50));

    assertThat(
            SampleConfig.errors(
                main,
                "state: /a\nhosts: [{name: a, kind: lvm}]\nmonitors: {pollInterval: 5s}\n",
                "hosts: {a: lvm}\n"))
        .containsExactly(
            "conf.d/1.yaml:1:1: state: duplicate key 'state': already defined at 1:1",
            "conf.d/1.yaml:2:16: hosts[a].name: system 'a' is already defined at 2:16;"
                + " choose another name",
            "conf.d/1.yaml:3:12: pollInterval: duplicate key 'pollInterval': already"
                + " defined at 3:12",
            "conf.d/2.yaml:1:1: hosts: duplicate key 'hosts': already defined at 2:1");
  }

  @Test
  void valuesAreReadWithTheirUnits() throws InvalidConfigValueException {
    assertThat(ConfigScalarTypes.size("1.5TiB")).isEqualTo(3L << 39);
    assertThat(ConfigScalarTypes.size("4096B")).isEqualTo(4096);
    assertThat(ConfigScalarTypes.size("10 GiB")).isEqualTo(10L << 30);
    assertThat(ConfigScalarTypes.size("10G")).isEqualTo(10L << 30);
    assertThat(ConfigScalarTypes.duration("1h30m")).isEqualTo(Duration.ofMinutes(90));
    assertThat(ConfigScalarTypes.duration("2w")).isEqualTo(Duration.ofDays(14));
    assertThat(ConfigScalarTypes.duration("250ms")).isEqualTo(Duration.ofMillis(250));
    for (var duration : List.of("0s", "90s", "2m", "3h", "4d", "1500ms")) {
      assertThat(UnitFormat.format(ConfigScalarTypes.duration(duration))).isEqualTo(duration);
    }
    for (var wrong : List.of("9E", "1.0000001B", "5X", "5XiB", "x", "9999999999EiB", "5")) {
      assertThat(SampleConfig.errors("audit: {rotateAt: '%s'}".formatted(wrong)))
          .as(wrong)
          .singleElement()
          .asString()
          .startsWith("1:19: audit.rotateAt: '%s'".formatted(wrong));
    }
  }

  @Test
  void reportsTypeMismatches() {
    assertThat(
            SampleConfig.errors(
                """
                state:
                hosts:
                  - lvm
                  - name: 5
                    kind: lvm
                    deadline: 2000000d
                policies:
                  - id: p
                    enabled: yes
                    volumes: {name: a}
                    schedule: [1]
                    retention: 7
                    title: true
                    minimumFree: {amount: 1.5}
                  - id: q
                    volumes: []
                    schedule: nonsense
                    zone: Mars
                    retention: {daily: 99999999999, keep: newst, minKeep: 0}
                """))
        .extracting(text -> text.replaceFirst(":\\d+: ", ": "))
        .containsExactly(
            "1: state: has no value; expected an absolute path",
            "3: hosts[0]: expected a mapping with the key 'kind' but found the text 'lvm'",
            "4: hosts[5].name: expected a name (letters, digits and . _ - +, a letter or"
                + " digit first) but found the number 5; put it in quotes",
            "6: hosts[5].deadline: '2000000d' is longer than a century",
            "9: policies[p].enabled: expected true or false but found the text 'yes'",
            "10: policies[p].volumes: expected a list ('- …' lines or [ … ]) but found a mapping",
            "11: policies[p].schedule: expected a schedule such as daily, 02:30 or '*/15 * * * *' but found a list",
            "12: policies[p].retention: expected a mapping (hourly, daily, weekly, monthly, quarterly,"
                + " yearly, last, within, deletedVolumes, minKeep, limit, clockLimit, keep) but found the number"
                + " 7",
            "13: policies[p].title: expected a single line of text but found true",
            "14: policies[p].minimumFree.amount: 1.5 has no unit; expected a size such as"
                + " 10GiB or a percentage such as 20%",
            "16: policies[q].volumes: must not be an empty list",
            "17: policies[q].schedule: 'nonsense' is not a valid schedule: write a time such as"
                + " 02:30, a word such as daily, or five cron fields",
            "18: policies[q].zone: 'Mars' is not an IANA time zone, such as Europe/Berlin or UTC",
            "19: policies[q].retention.daily: 99999999999 must be between 0 and 100000",
            "19: policies[q].retention.keep: 'newst' is not one of newest, oldest; did you mean"
                + " 'newest'?",
            "19: policies[q].retention.minKeep: 0 must be between 1 and 100000");
  }

  @Test
  void reportsPositionOfInvalidYaml() {
    assertThat(SampleConfig.errors("hosts:\n  - name: 'a\n"))
        .singleElement()
        .asString()
        .startsWith("3:1: invalid YAML: ");
    assertThat(SampleConfig.errors("hosts:\n\t- name: a\n"))
        .containsExactly("2:1: invalid YAML: tabs are not allowed here; indent with spaces");
    assertThat(SampleConfig.errors("- a\n"))
        .containsExactly("1:1: expected keys such as 'hosts:' but found a list");
    assertThat(SampleConfig.errors("state: /a\n---\nstate: /b\n"))
        .containsExactly(
            "2:1: only one YAML document is allowed; move this one to a file in conf.d");
    assertThat(SampleConfig.errors("state: !!binary aGk=\n"))
        .contains("1:8: unsupported tag 'tag:yaml.org,2002:binary'");
    assertThat(SampleConfig.errors("[a]: b\n")).contains("1:1: a key must be a scalar");
    assertThat(SampleConfig.errors("state: *nobody\n"))
        .singleElement()
        .asString()
        .contains("invalid YAML");
    assertThat(SampleConfig.errors("state: \u0007\n"))
        .singleElement()
        .asString()
        .contains("invalid YAML");
  }

  @Test
  void aHostileFileCostsLittle() {
    assertThat(SampleConfig.errors("state: " + "[".repeat(100_000)))
        .singleElement()
        .asString()
        .contains("is nested deeper than 16 levels");
    assertThat(SampleConfig.errors("#" + "x".repeat(BoundedYamlParser.MAX_CHARACTERS)))
        .containsExactly("1:1: is larger than 1048576 characters; split it into files in conf.d");
    var bomb = new StringBuilder("a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n");
    for (int i = 1; i < 12; i++) {
      bomb.append("a%d: &a%d [".formatted(i, i))
          .append("*a%d, ".formatted(i - 1).repeat(10))
          .append("]\n");
    }
    assertThat(SampleConfig.errors(bomb.toString()))
        .filteredOn(error -> error.contains("has too many values"))
        .hasSize(1);
    assertThat(SampleConfig.errors("hosts: &a [*a]\n"))
        .anyMatch(error -> error.contains("circular aliases"));
  }

  /// Rule counts add up, and a policy stops at its limit.
  @Test
  void rejectsRetentionAboveLimit() {
    var policy =
        """
        policies:
          - id: p
            volumes: [{name: a}]
            schedule: "@daily"
            retention: {%s}
        """;
    assertThat(SampleConfig.errors(policy.formatted("daily: 7, weekly: 4, monthly: 12, limit: 23")))
        .containsExactly(
            "5:51: policies[p].retention.limit: the rules keep up to 23 in total, but the"
                + " snapshot limit is 23; raise the limit above 23");
    assertThat(SampleConfig.errors(policy.formatted("daily: 600, hourly: 600")))
        .containsExactly(
            "5:16: policies[p].retention.limit: the rules keep up to 1216 in total, but"
                + " the snapshot limit is 1000; raise the limit above 1216");
    assertThat(SampleConfig.errors(policy.formatted("within: 0s")))
        .singleElement()
        .asString()
        .endsWith("within: '0s' must be greater than 0");
    assertThat(SampleConfig.errors(policy.formatted("daily: 7, weekly: 4, monthly: 12, limit: 24")))
        .isEmpty();
  }

  @Test
  void trashRetentionIsBounded() {
    assertThat(SampleConfig.errors("trash: {thin: 2y, classic: -1m, old: 1d}"))
        .hasSize(3)
        .anyMatch(error -> error.contains("trash.old: unknown key"));
    assertThat(SampleConfig.errors("trash: {thin: 30d, classic: 0s}")).isEmpty();
  }

  @Test
  void expandsAliases() {
    var read =
        SampleConfig.valid(
            """
            policies:
              - {id: a, volumes: &homes [{name: home}], schedule: '@daily'}
              - {id: b, volumes: *homes, schedule: '@weekly'}
            """);
    assertThat(read.policies().get(1).volumes()).isEqualTo(read.policies().get(0).volumes());
    assertThat(SampleConfig.errors("monitors: {<<: {latency: 1s}}"))
        .singleElement()
        .asString()
        .startsWith("1:12: monitors.<<: unknown key");
  }

  /// Truncated or corrupt input yields errors, never an exception.
  @SeededTest(seeds = 40)
  void noTextBreaksTheReader(Random random) throws IOException {
    var text = new StringBuilder(SampleConfig.example());
    for (int i = 0; i < 1 + random.nextInt(10); i++) {
      var at = random.nextInt(text.length());
      switch (random.nextInt(4)) {
        case 0 -> text.deleteCharAt(at);
        case 1 ->
            text.insert(at, "{}[]:,-&*!|>'\"%@`#\n \t\u0000é\uD83D".charAt(random.nextInt(24)));
        case 2 -> text.setLength(Math.max(1, at));
        default -> {
          var other = random.nextInt(text.length());
          text.insert(at, text.substring(Math.min(at, other), Math.max(at, other)));
        }
      }
    }
    for (var error : SampleConfig.errors(text.toString())) {
      assertThat(error).doesNotContain("\n");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"*/15 * * * *", "@daily", "* * * * *"})
  void anUnquotedScheduleAsksForQuotes(String schedule) {
    var errors = new ArrayList<ConfigError>();
    var text = "policies:\n  - id: docs\n    schedule: " + schedule + "\n";

    BoundedYamlParser.parse(new ConfigSourceFile("lumeo.yaml", text), errors);

    assertThat(errors).singleElement().asString().contains("put it in quotes");
  }
}

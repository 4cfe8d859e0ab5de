package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.node.InProcessCluster;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.compatibility.FirstBatch;
import io.lumeo.server.Main;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.LastRelease;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs Lumeo without a locale, as cron and containers do. Needs root.
@FirstBatch
@Tag("bin")
@Tag("server")
class AnyLocaleIT {
  /// `lumeo` is the launcher, and `jvm` bypasses it.
  private static final String PRELUDE =
      """
      unset LC_ALL LC_CTYPE LANG
      cd "$SCRATCH"
      export LUMEO_DIR="$PWD/存储"
      lumeo() { "$LAUNCHER" "$@"; }
      jvm() { "$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED @"$SCRATCH/jvm.options" "$@"; }
      """;

  @TempDir Path directory;

  @Test
  void uploadsKeepTheirNames() throws IOException {
    try (var cluster = InProcessCluster.start(directory.resolve("c"), 1, 1, 0);
        var admin = ClusterAdminClient.open(cluster.credentials());
        var files = ClusterFileStore.open(admin)) {
      run("""
      export LUMEO_DIR=c
      lumeo client rule / --replicas 1
      for name in 合同 发票 收据 \uFFFD; do echo text >$name.txt; done
      lumeo client upload --yes --meta owner=李 合同.txt
      LANG=xx_YY.UTF-8 lumeo client upload --yes --meta owner=李 发票.txt
      LC_ALL=C lumeo client upload --yes --meta owner=李 收据.txt
      lumeo client upload --yes --meta owner=李 \uFFFD.txt
      lumeo client download 合同.txt 副本.txt
      cmp 合同.txt 副本.txt
      """)
          .expectSuccess();

      var stored = files.list(FileListingQuery.of(FileListingQuery.Scope.CURRENT, "", "")).files();
      assertThat(stored)
          .extracting(FileVersion::path)
          .containsExactlyInAnyOrder("合同.txt", "发票.txt", "收据.txt", "\uFFFD.txt");
      assertThat(stored)
          .extracting(FileVersion::metadata)
          .containsOnly(new TreeMap<>(Map.of("owner", "李")));
    }
  }

  @Test
  void mountPointsRestoredFilesAndPasswordsSurvive() throws IOException {
    var result =
        run("""
        export RESTIC_PASSWORD=密码
        mkdir files && echo text >files/合同.txt && mkfs.ext4 -q -d files image.raw 16M
        lumeo pool create --data-size 256MiB
        lumeo volume import data image.raw
        lumeo snapshot create data@first
        lumeo backup create data@first ./备份
        restic --repo 备份 --no-cache snapshots
        lumeo backup restore ./备份 data@first --file /合同.txt 恢复.txt
        cmp files/合同.txt 恢复.txt
        "$LAUNCHER" up "$LUMEO_DIR" --rest 0 >server.log 2>&1 &
        server=$!
        trap 'lumeo volume umount 挂载 || true; kill $server; wait' EXIT
        lumeo volume mount data 挂载 --wait 5m
        touch 挂载/发票.txt "挂载/$(printf 'a\\344')" "挂载/$(printf 'a\\366')"
        lumeo volume list --output json
        lumeo snapshot diff data@first
        """)
            .expectSuccess();

    assertThat(result.stdout()).contains(directory + "/挂载", "/发票.txt", "/a\\xe4", "/a\\xf6");
    assertThat(result.stderr()).doesNotContain("mangled");
  }

  @Test
  void bytesThatAreNotUtf8AreRefused() throws IOException {
    var refusals =
        Map.of(
            "lumeo client upload \uFFFD $bad", "the argument '\\xe4' is not valid UTF-8",
            "lumeo pool create --data-size 64MiB --dir tags && lumeo volume create v 1M --dir tags --tag 标签",
                "invalid tag '标签'",
            "jvm client upload 合同", "set LC_ALL=C.UTF-8",
            "mkdir $bad && cd $bad && lumeo pool create", "/\\xe4 is not valid UTF-8",
            "LUMEO_DIR=$bad lumeo volume list", "variable LUMEO_DIR is not valid UTF-8",
            "unset LUMEO_DIR; RESTIC_PASSWORD=$bad lumeo backup init ./new",
                "variable RESTIC_PASSWORD is not valid UTF-8",
            "mount -t tmpfs none /usr/lib/locale && lumeo client upload 合同",
                "the locale C.UTF-8 is missing");
    for (var refusal : refusals.entrySet()) {
      assertThat(run("bad=$(printf '\\344'); " + refusal.getKey()).expectExit(2).stderr())
          .contains(refusal.getValue());
    }
    run("UNRELATED=$(printf '\\344') lumeo pool create --data-size 64MiB").expectSuccess();
  }

  @Test
  void aMangledPasswordOpensAndCanBeChanged() throws IOException {
    openAndChangePassword("RESTIC_PASSWORD=" + "\uFFFD".repeat(6) + " lumeo");
  }

  @Test
  @Nightly
  void aPasswordThatAnEarlierReleaseMangledOpensAndCanBeChanged() throws IOException {
    var release030 = "ba66bd6504b7d7959cfbec4f16a026905237fd47";
    openAndChangePassword(LastRelease.launcherOf(release030));
  }

  /// Runs the commands of the manual.
  private void openAndChangePassword(String creator) throws IOException {
    var page = Files.readString(RepositoryPaths.path(Path.of("docs/how-to/backups.md")));
    var commands = page.split("## Passwords that are not ASCII", 2)[1].split("```(text)?", 3)[1];
    var setUp = "export LUMEO_DIR=pool RESTIC_PASSWORD=密码 RESTIC_CACHE_DIR=cache\n";
    var list = "\nlumeo backup list ./repository";

    assertThat(
            run(setUp
                    + "lumeo pool create --data-size 64MiB\n"
                    + creator
                    + " backup init ./repository"
                    + list)
                .expectSuccess()
                .stderr())
        .contains("mangled", "restic key passwd");
    assertThat(run(setUp + commands + list).expectSuccess().stderr()).doesNotContain("mangled");
  }

  private ExternalTool.Result run(String script) throws IOException {
    Files.writeString(
        directory.resolve("jvm.options"),
        "-cp \"%s\" %s".formatted(System.getProperty("java.class.path"), Main.class.getName()));
    return ExternalTool.of(PrivateMountNamespace.keeping(directory))
        .within(TestTimeouts.LONG_JOB)
        .with("SCRATCH", directory.toString())
        .with("LAUNCHER", Launcher.path())
        .with("JAVA_HOME", System.getProperty("java.home"))
        .with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED)
        .run("sh", "-ec", PRELUDE + script);
  }
}

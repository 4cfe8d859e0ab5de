package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Pastes what Lumeo suggests into a shell: the banners, the console's commands and common
/// remedies. An ordinary user runs Lumeo from a build that is not on the `PATH`, in a directory
/// whose name needs quoting, and pastes in another working directory. Needs root.
@Tag("cli")
@Tag("server")
@Tag("service")
@Tag("rest")
@Tag("bin")
class SuggestedCommandsIT {
  private static final int USER = 54321;
  private static final String READY = "Ctrl-C stops";
  private static final Pattern QUOTED_COMMAND = Pattern.compile("'((?:sudo )?/\\S*/lumeo .*)'");

  /// `$1` is a pasted line. It runs as the user, or as `sudo` would run it.
  private static final String SHELL =
      """
      clean=(env -i -C "$HOME" PATH=/usr/sbin:/usr/bin:/sbin:/bin "JAVA_HOME=$JAVA_HOME"
        "LUMEO_JAVA_OPTIONS=$LUMEO_JAVA_OPTIONS" RESTIC_PASSWORD=secret)
      [[ $1 != sudo\\ * ]] || exec "${clean[@]}" SUDO_UID=%1$d SUDO_USER=anna sh -c "${1#sudo }"
      exec setpriv --reuid %1$d --regid %1$d --clear-groups "${clean[@]}" "HOME=$HOME" sh -c "$1"
      """
          .formatted(USER);

  @TempDir static Path installation;
  @TempDir Path home;

  /// The checkout may be in a directory that only its owner can enter.
  @BeforeAll
  static void copyTheBuild() {
    var build = Path.of(Launcher.path()).resolveSibling("../app/server/target/current");
    ExternalTool.named("cp").run("--archive", build + "/.", installation).expectSuccess();
    ExternalTool.named("install").run("-D", Launcher.path(), launcher()).expectSuccess();
    ExternalTool.named("chmod").run("--recursive", "a+rX", installation).expectSuccess();
  }

  @BeforeEach
  void giveTheUserAHome() throws IOException {
    Files.setAttribute(home, "unix:uid", USER);
    paste("mkdir work");
  }

  @Test
  void theBannerTheConsoleAndRemediesOfAPoolWorkWhenPasted() {
    try (var server = start("up 'my pool' --rest 0 --data-size 1G --volume-size 64M")) {
      var banner = server.output();
      var pool = "'%s'".formatted(home.resolve("work/my pool"));
      var api = find(banner, "REST +(http://\\S+)/systems ");
      var curl = "curl -fsS -H \"Authorization: Bearer $(cat %s/token)\" %s".formatted(pool, api);
      paste(curl + "/systems");
      assertThat(tryNext(banner)).anyMatch(line -> line.matches("sudo .* volume mount .*"));
      pasteAndUndoMounts(tryNext(banner));

      paste(
          curl
              + "/systems/local/volumes -H 'Content-Type: application/json' -d '{\"name\": \"new\", \"sizeBytes\": 67108864}'");
      UnaryOperator<String> console =
          query -> paste("%s'%s' | jq -r .command".formatted(curl, query)).strip();
      var onPool = "/systems/local/command?task=";
      var mounted = paste(console.apply(onPool + "mount&name=new"));
      try {
        paste("sudo touch %s/mnt/new/note".formatted(home));
        var inside =
            lumeo("backup init %s/mnt/new/backups --dry-run --dir %s".formatted(home, pool));
        assertThat(shell().run(inside).stderr()).contains("is on the volume new");
      } finally {
        paste(find(mounted, QUOTED_COMMAND));
      }
      assertThat(console.apply(onPool + "mount&name=new")).doesNotContain("--fs");
      paste(lumeo("snapshot create new@monday --dir " + pool));
      paste(console.apply(onPool + "restore-file&name=new@monday&path=note"));
      assertThat(home.resolve("restored/note")).exists();
      paste(console.apply(onPool + "export&name=new"));
      paste(console.apply(onPool + "copy&name=new@monday"));
      var added =
          paste(console.apply("/command?task=add-repository&name=disk&path=" + home + "/disk"));
      paste(find(added, QUOTED_COMMAND).replace("VOLUME", "new"));
      paste(lumeo("backup create vol0 disk --dir " + pool));
      paste(console.apply(onPool + "salvage-backup&name=disk&path=vol0@latest"));
      var moving = paste(console.apply(onPool + "migrate&name=vol0"));
      paste(find(moving, "(\\S+/lumeo migration finish .*)"));

      paste(lumeo("volume create gone 1M --dir " + pool));
      paste(lumeo("volume delete gone --yes --dir " + pool));
      pasteRemedyOf("volume show %s:gone".formatted(pool));
      paste(lumeo("volume delete gone --yes --dir " + pool));
      pasteRemedyOf("volume show gone --dir " + pool);
      pasteRemedyOf("pool set --dir " + pool);

      var actors = paste(lumeo("audit list --limit 999 -o json --dir %s".formatted(pool)));
      assertThat(
              Pattern.compile("\"actor\" : \"((?:uid|user|owner)[^\"]*)").matcher(actors).results())
          .extracting(match -> match.group(1))
          .containsOnly("uid:" + USER);
    }
  }

  @Test
  void theBannerOfAClusterWorksWhenPasted() {
    try (var cluster =
        start("cluster up 'my cluster' --rest 0 --address " + LocalCluster.randomLoopback())) {
      var banner = cluster.output();
      var lines = tryNext(banner);
      // On a busy machine, a late heartbeat makes the status exit with 14.
      assertThat(paste(lines.getFirst() + " || [ $? = 14 ]"))
          .contains("s3:       " + find(banner, "S3 +(\\S+)"));
      pasteAndUndoMounts(lines.subList(1, lines.size()));
      paste(find(banner, "needs a key: (.*)\\)"));
    }
  }

  private ExternalTool.Background start(String arguments) {
    var process =
        shell().within(TestTimeouts.LONG_JOB).start("cd work && exec " + lumeo(arguments));
    return process.await(() -> process.output().contains(READY));
  }

  private static List<String> tryNext(String banner) {
    return banner
        .lines()
        .dropWhile(line -> !line.startsWith("Try next"))
        .skip(1)
        .takeWhile(line -> line.startsWith("  "))
        .map(String::strip)
        .toList();
  }

  private void pasteAndUndoMounts(List<String> lines) {
    for (var line : lines) {
      var output = paste(line);
      if (line.contains(" volume mount ")) {
        paste(find(output, QUOTED_COMMAND));
        assertThat(output).doesNotContain("belongs to user");
      }
    }
  }

  private void pasteRemedyOf(String arguments) {
    var failure = shell().run(lumeo(arguments));
    assertThat(failure.exit()).as("%s", failure).isNotZero();
    paste(find(failure.stderr(), QUOTED_COMMAND));
  }

  /// Runs a line, which must succeed, and returns its output. Mount points stay in the test's
  /// directory.
  private String paste(String line) {
    var result = shell().run(line.replace(" /mnt/", " " + home + "/mnt/")).expectSuccess();
    return result.stdout() + result.stderr();
  }

  private ExternalTool shell() {
    return ExternalTool.of(List.of("bash", "-c", SHELL, "bash"))
        .with("HOME", home.toString())
        .with("JAVA_HOME", System.getProperty("java.home"))
        .with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED);
  }

  private static String lumeo(String arguments) {
    return launcher() + " " + arguments;
  }

  private static Path launcher() {
    return installation.resolve("bin/lumeo");
  }

  private static String find(String text, String regex) {
    return find(text, Pattern.compile(regex));
  }

  private static String find(String text, Pattern pattern) {
    var matcher = pattern.matcher(text);
    assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
    return matcher.group(1);
  }
}

package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the README's two commands in a new Debian that has Git, but no Java, Maven or Node.js.
/// Needs root, micromamba, and the network.
@Nightly
@Tag("bin")
class StockMachineIT {
  /// Starts the server, and expects that the tests reuse its build. Maven compiles only the few
  /// modules again whose tests add dependencies.
  private static final String TWO_COMMANDS =
      """
      cd ~/lumeo
      bin/lumeo up --rest 0 --nbd unix >../up.log 2>&1 &
      until grep -q 'Ctrl-C stops the server' ../up.log; do kill -0 $! || { cat ../up.log; exit 1; }; sleep 0.2; done
      cat ../up.log
      test -s app/console/target/classes/io/lumeo/console/index.html
      test ! -e app/server/target/test-classes
      ls app/server/target/current/*.aot
      ./dev test HumanFormatTest
      test -z "$(find -L app/server/target/current/lib {base,engine,net,storage,cluster,drivers}/*/target/classes -newer ../up.log -regex '.*[.]\\(jar\\|class\\)')"
      test "$(ls app/server/target/builds | wc -l)" = 1
      bin/lumeo volume list
      """;

  @TempDir private Path scratch;
  private Path tree = Path.of("");

  @BeforeEach
  void installDebian() throws IOException {
    tree = scratch.resolve("debian");
    BootedDebian.install(tree, "apt,ca-certificates,git,passwd,sudo");
    outside(
        """
        cp --dereference /etc/resolv.conf /etc/hosts etc
        cp /etc/ssl/certs/ca-certificates.crt etc/ssl/certs
        chroot . useradd --create-home user
        echo 'user ALL=NOPASSWD: ALL' >etc/sudoers.d/user
        for home in root home/user; do
          mkdir $home/lumeo
          git -C "$ROOT" ls-files -z --cached --others --exclude-standard | tar -C "$ROOT" --null -T - -c | tar -x -C $home/lumeo
        done
        chroot . chown -R user: home/user
        """);
  }

  /// The mirror is for a conda-forge whose Maven is too old.
  @Test
  void anOrdinaryUserGetsTheToolsFromCondaForge() throws IOException {
    mirror("maven");
    Files.copy(ExternalTool.find("micromamba"), tree.resolve("usr/local/bin/micromamba"));

    var output =
        inside(
            "user",
            "export LUMEO_MIRROR=/mirror\n"
                + TWO_COMMANDS
                + """
                sudo bin/lumeo --version
                rm app/server/target/current/built
                sudo bin/lumeo --version
                test -z "$(find ~ -user root)"
                """);

    assertThat(output)
        .contains("installing openjdk=25 from conda-forge into ", "user/.cache/lumeo/toolchain/")
        .contains("test: passed", "vol0")
        .doesNotContain("Overwriting");
    assertThat(tree.resolve("root/.cache/lumeo/toolchain")).doesNotExist();
  }

  @Test
  void rootGetsTheToolsFromAMirrorAndTheirLibraryFromApt() {
    mirror("jdk maven node");

    var output =
        inside("root", "export LUMEO_MIRROR=/mirror LUMEO_INSTALL_PACKAGES=yes\n" + TWO_COMMANDS);

    assertThat(output)
        .contains("unpacking jdk.tar.gz into ", "root/.cache/lumeo/toolchain/")
        .contains("installing it for all users: apt-get install", "test: passed", "vol0");
  }

  /// Fills `/mirror` with this machine's tools, which stand in for the makers' archives.
  private void mirror(String tools) {
    outside(
        """
        eval "$("$ROOT/packaging/toolchain/setup")"
        mkdir -p mirror node/bin
        cp "$(command -v node)" node/bin
        cp -r "$(dirname "$(readlink -f "$(command -v npm)")")/.." node/npm
        ln -s ../npm/bin/npm-cli.js node/bin/npm
        ln -s "$JAVA_HOME" jdk
        ln -s "$(mvn --batch-mode --version | sed -n 's/^Maven home: //p')" maven
        for tool in %s; do
          tar -c $([ $tool = node ] || echo --dereference) --exclude=src.zip $tool | gzip -1 >mirror/$tool.tar.gz
          echo "$tool any $(sha256sum <mirror/$tool.tar.gz | cut -c -64) https://maker.invalid/$tool.tar.gz"
        done | tee {root,home/user}/lumeo/packaging/toolchain/archives.txt
        rm jdk maven
        """
            .formatted(tools));
  }

  /// Runs a script on this machine, in the root directory of the new one.
  private void outside(String script) {
    ExternalTool.named("bash")
        .with("ROOT", RepositoryPaths.root().toString())
        .with("JAVA_HOME", System.getProperty("java.home"))
        .within(TestTimeouts.LONG_JOB)
        .run("-ec", "cd \"$0\"\n" + script, tree)
        .expectSuccess();
  }

  /// Runs a script in a login shell, and returns its output. Its processes end with it.
  private String inside(String user, String script) {
    var enter =
        """
        mount --bind "$0" "$0" && mount -t proc proc "$0/proc" && mount --bind /dev "$0/dev" && mount -t tmpfs tmpfs "$0/dev/shm" &&
          env -i /usr/sbin/chroot "$0" su --login --shell /bin/bash "$1" -c "set -e; $2" 2>&1
        """;
    var command = new ArrayList<>(PrivateMountNamespace.with("--pid", "--fork", "--kill-child"));
    command.addAll(List.of("sh", "-c", enter, tree.toString(), user, script));
    return ExternalTool.of(command).within(TestTimeouts.LONG_JOB).run().expectSuccess().stdout();
  }
}

package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The scripts in `quality/rig` work whatever this machine has installed, or say what it lacks.
/// They run the real apt, configured as on a machine that has a local mirror and has never read it.
@Tag("bin")
class FreshMachineIT {
  @TempDir private Path scratch;

  @BeforeEach
  void createMirror() {
    bash("""
    index=debian/dists/bookworm/main/binary-$(dpkg --print-architecture)
    mkdir -p package/DEBIAN $index etc/{apt.conf,preferences,sources.list}.d lists bin tools
    printf 'Package: libc6\\nVersion: 1\\nArchitecture: all\\nMaintainer: A\\nDescription: B\\n' >control
    cp control package/DEBIAN
    echo released >package/version
    dpkg-deb --build package debian/libc6.deb
    cat control - >$index/Packages <<END
    Filename: libc6.deb
    Size: $(stat -c %s debian/libc6.deb)
    SHA256: $(sha256sum <debian/libc6.deb | cut -c -64)
    END
    echo "deb copy:$PWD/debian bookworm main" >etc/sources.list
    touch status
    cat >apt.conf <<END
    Dir::Etc "$PWD/etc"; Dir::State::status "$PWD/status"; Dir::State::Lists "$PWD/lists"; Dir::Cache "$PWD";
    Acquire::AllowInsecureRepositories true; APT::Get::AllowUnauthenticated true; Acquire::Retries::Delay false;
    END
    """)
        .expectSuccess();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "sed 's/Version: 1/Version: 2\\nStatus: install ok installed/' control >status",
        "printf 'Package: *\\nPin: origin \"\"\\nPin-Priority: -1\\n' >etc/preferences.d/pin",
        "echo 'APT::Default-Release sid;' >>apt.conf",
        "sed -i \"1i deb copy:$PWD/vendor stable main\" etc/sources.list"
      })
  void downloadsDoNotDependOnTheMachinesPackages(String state) {
    bash(state).expectSuccess();

    bash("""
    source "$RIG/fetch-tools"
    work=$PWD/work
    fetch bookworm alone libc6
    download=download_with_dependencies fetch bookworm complete libc6
    first_mirror | grep '/debian/$'
    """)
        .expectSuccess();

    assertThat(scratch.resolve("alone/version")).hasContent("released");
    assertThat(scratch.resolve("complete/version")).hasContent("released");
  }

  /// The other downloads continue only after the first has failed.
  @Test
  void aFailedDownloadNamesItsCauseAndLetsTheOthersFinish() {
    var failure =
        bash("""
        source "$RIG/fetch-tools"
        get_tools() { echo $BASHPID >pid; fail 'the cause'; }
        get_kernel() { until [ -s pid ] && [ ! -e "/proc/$(<pid)" ]; do :; done; touch "$work/file" "$tools/$1"; }
        main
        """)
            .expectExit(1);

    assertThat(failure.stderr().lines())
        .containsExactly(
            "tools: fetch-tools: the cause",
            "fetch-tools: cannot fetch: tools; fix the errors above and run this again");
    assertThat(scratch.resolve("tools").toFile().list())
        .contains("kernel", "kernel-debian12")
        .noneMatch(name -> name.startsWith("fetch."));
  }

  @Test
  void allShortcomingsOfTheMachineAreReportedTogether() {
    var result =
        bash("stub id 'echo 1000'; stub df 'echo 5120'; \"$RIG/check-machine\"").expectExit(1);

    assertThat(result.stderr()).contains("run them as root", "/tmp has 5 GiB free").hasLineCount(2);
  }

  private ExternalTool.Result bash(String script) {
    var prelude =
        """
        cd "$0"
        export APT_CONFIG=$PWD/apt.conf LUMEO_TOOLS=$PWD/tools PATH=$PWD/bin:$PATH
        stub() { printf '#!/bin/sh\\n%s\\n' "$2" >"bin/$1"; chmod +x "bin/$1"; }
        """;
    return ExternalTool.named("bash")
        .with("RIG", RepositoryPaths.root().resolve("quality/rig").toString())
        .run("-ec", prelude + script, scratch);
  }
}

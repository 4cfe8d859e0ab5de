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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests `packaging/toolchain/setup` on a machine that has only the programs that a test adds. The
/// archives are stubs on a local web server. [StockMachineIT] uses the real tools.
@FirstBatch
@Tag("bin")
class ToolchainIT {
  private static final String PRELUDE =
      """
      cd "$0"
      cache=$PWD/home/.cache/lumeo/toolchain
      stub() { mkdir -p "$(dirname "$1")"; printf '#!/bin/bash\\n%s\\n' "$2" >"$1"; chmod +x "$1"; }
      real() { for program; do ln -s "$(command -v "$program")" path; done; }
      bare=(env -i "PATH=$PWD/path" "HOME=$PWD/home" "LUMEO_ROOT=$PWD/root")
      setup() { "${bare[@]}" $variables checkout/packaging/toolchain/setup "$@"; }
      serve() {
        coproc "$JAVA_HOME/bin/jwebserver" --port 0 --directory "$PWD/mirror"
        trap 'kill $COPROC_PID' EXIT
        until [[ $url == http* ]]; do read -r _ url <&"${COPROC[0]}"; done
        variables=LUMEO_MIRROR=$url
      }
      """;

  /// An apt that has Maven, but only the Node.js of Debian 12.
  private static final String APT =
      """
      stub path/apt-cache 'case $2 in maven) echo "  Candidate: 3.10.3-1" ;; nodejs) echo "  Candidate: 18.20.4+dfsg-1" ;; esac'
      stub path/apt-get 'echo "$*" >installed; cp tools/maven/bin/mvn path'
      stub path/sudo 'echo "$*" >elevated; exec "$@"'
      """;

  @TempDir private Path scratch;

  @BeforeEach
  void createMachineAndMirror() {
    bash("""
    mkdir -p path home mirror checkout/packaging
    real bash cp flock gzip ln mkdir mv readlink rm sed sha256sum tar
    stub path/id 'echo 1000'
    cp -r "$ROOT/bin" checkout
    cp -r "$ROOT/packaging/toolchain" checkout/packaging
    stub tools/jdk/bin/javac ''
    stub tools/jdk/bin/java 'cp "$2" "$3"'
    echo 'JAVA_RUNTIME_VERSION="25.0.1+8"' >tools/jdk/release
    stub tools/maven/bin/mvn ''
    stub tools/node/bin/node 'echo v26.1.0'
    stub tools/node/bin/npm ''
    for tool in jdk maven node; do
      tar -czf mirror/$tool.tar.gz -C tools $tool
      echo "$tool any $(sha256sum <mirror/$tool.tar.gz | cut -c -64) https://maker.invalid/$tool.tar.gz"
    done >checkout/packaging/toolchain/archives.txt
    """)
        .expectSuccess();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "real curl",
        "real wget",
        "mkdir -p root/usr/lib; ln -s /usr/lib/apt root/usr/lib"
      })
  void missingToolsAreDownloadedOnceWithWhateverTheMachineHas(String downloader) {
    var first = bash(downloader + "; serve; setup").expectSuccess();

    assertThat(first.stderr())
        .contains(
            "JDK 25 is missing", "downloading http://", "unpacking node.tar.gz into " + cache());
    assertThat(first.stdout())
        .contains("JAVA_HOME=%s/jdk\n".formatted(cache()), "/node/bin:", "/maven/bin:");
    var second = bash("setup").expectSuccess();
    assertThat(second.stdout()).isEqualTo(first.stdout());
    assertThat(second.stderr()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"echo '<html>Sign in</html>' >", "truncate --size=-1"})
  void aWrongDownloadIsNotUnpackedAndDoesNotBlockTheNextAttempt(String damage) {
    var failure =
        bash(
            "cp -r mirror bad; %s bad/jdk.tar.gz; variables=LUMEO_MIRROR=bad setup jdk"
                .formatted(damage));

    assertThat(failure.expectExit(1).stderr()).contains("does not have the SHA-256 checksum");
    assertThat(cache()).isEmptyDirectory();
    bash("variables=LUMEO_MIRROR=mirror setup jdk").expectSuccess();
  }

  @Test
  void anInterruptedInstallationIsRepeated() {
    bash("""
    rm path/tar; stub path/tar "$(command -v tar)"' "$@"; rm "${@: -1}/bin/java"; kill -9 $PPID'
    variables=LUMEO_MIRROR=mirror setup jdk && exit 1
    rm path/tar; real tar
    setup jdk
    """)
        .expectSuccess();

    assertThat(cache().resolve("jdk/bin/java")).isExecutable();
  }

  @Test
  void ofTwoConcurrentRunsOnlyOneDownloads() {
    bash("""
    mkdir -p $cache
    cat >curl <<END
    echo once >>$PWD/downloads
    until [ \\$(wc -l <$PWD/downloads) -gt 1 ] || grep -q -- '-> FLOCK .*:$(stat -c %i $cache) ' /proc/locks; do :; done
    cp $PWD/mirror/jdk.tar.gz $cache/jdk.tar.gz.part
    END
    stub path/curl "PATH=$PATH; source $PWD/curl"
    setup jdk & setup jdk
    wait $!
    """)
        .expectSuccess();

    assertThat(scratch.resolve("downloads")).hasContent("once");
  }

  @Test
  void offlineItPrintsStepsForEveryToolAndTheyWork() {
    var steps = bash("real curl; setup").expectExit(1);
    assertThat(steps.stdout()).isEmpty();
    assertThat(steps.stderr()).contains("cannot get JDK 25", "cannot get Maven", "~/.m2");

    bash("""
    setup 2>&1 | sed -n 's,^      https://maker.invalid,mirror,p; s,^      /,/,p' | xargs -n 2 cp
    setup
    """)
        .expectSuccess();
    assertThat(cache().resolve("node/bin/node")).isExecutable();
  }

  @Test
  void theLibraryThatNodeLacksIsNamedAndInstalledOnlyWithConsent() {
    var refused =
        bash(
            """
            stub tools/node/bin/node "[ -e $PWD/installed ] && echo v26.1.0 || { echo 'libatomic.so.1: cannot open' >&2; exit 127; }"
            tar -czf mirror/node.tar.gz -C tools node
            echo "node any $(sha256sum <mirror/node.tar.gz | cut -c -64) https://maker.invalid/node.tar.gz" >checkout/packaging/toolchain/archives.txt
            stub path/id 'echo 0'
            stub path/apt-cache '[ $2 != libatomic1 ] || echo "  Candidate: 12.2.0-14"'
            stub path/apt-get '[ $1 != install ] || echo "$*" >installed'
            variables=LUMEO_MIRROR=mirror setup node
            """);
    assertThat(refused.expectExit(1).stderr()).contains("Install libatomic");
    assertThat(scratch.resolve("installed")).doesNotExist();

    var agreed = bash("variables=LUMEO_INSTALL_PACKAGES=yes setup node").expectSuccess();

    assertThat(agreed.stderr()).doesNotContain("downloading");
    assertThat(scratch.resolve("installed")).content().endsWith(" libatomic1\n");
  }

  @Test
  void onlyTheConsoleNeedsNode() {
    var withoutNode = bash("rm mirror/node.tar.gz; variables=LUMEO_MIRROR=mirror setup");

    assertThat(withoutNode.expectSuccess().stderr()).contains("only the web console needs");
    bash("setup node").expectExit(1);
  }

  @ParameterizedTest
  @CsvSource({"v18.20.4, 1", "v24.21.0, 1", "v26.0.0, 0", "v27.1.0, 0"})
  void theNodeOnThePathIsUsedIfItIsNewEnough(String version, int exitCode) {
    bash("stub path/npm ''; stub path/node 'echo %s'; setup --offline node".formatted(version))
        .expectExit(exitCode);
  }

  @ParameterizedTest
  @CsvSource({"3.8.7, 1", "3.9.16, 1", "3.10.0, 0", "4.0.0, 0"})
  void theMavenOnThePathIsUsedIfItIsNewEnough(String version, int exitCode) {
    bash("""
    stub m/bin/mvn ''; stub m/lib/maven-core-%s.jar ''; ln -s ../m/bin/mvn path
    setup --offline maven
    """
            .formatted(version))
        .expectExit(exitCode);
  }

  @ParameterizedTest
  @ValueSource(strings = {"micromamba", "conda"})
  void condaInstallsIntoTheCacheFromCondaForgeAlone(String program) {
    bash("""
    stub path/%s 'echo "$*" >asked; mkdir -p $5/lib; cp -r tools/jdk $5/lib/jvm'
    setup jdk
    """
            .formatted(program))
        .expectSuccess();

    assertThat(scratch.resolve("asked"))
        .content()
        .contains(cache() + "/conda-jdk --override-channels --channel conda-forge openjdk=25");
  }

  @Test
  void aSourceThatFailsIsFollowedByTheNext() {
    bash("stub path/conda 'mkdir $5; exit 1'; variables=LUMEO_MIRROR=mirror setup jdk")
        .expectSuccess();

    assertThat(cache().resolve("conda-jdk")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1000})
  void withoutConsentThePackageManagerIsOnlyNamed(int user) {
    var result = bash(APT + "stub path/id 'echo %d'; setup maven node".formatted(user));

    assertThat(result.expectExit(1).stderr())
        .contains("Run: %sapt-get install --yes".formatted(user == 0 ? "" : "sudo "))
        .doesNotContain("nodejs npm");
    assertThat(scratch.resolve("installed")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({"y, true", "'', false"})
  void onATerminalItAsksBeforeItUsesRoot(String answer, boolean usesRoot) {
    var session =
        bash(APT
                + """
                echo %s | script -qec "${bare[*]} LUMEO_MIRROR=mirror checkout/packaging/toolchain/setup maven" /dev/null
                """
                    .formatted(answer))
            .expectSuccess();

    assertThat(session.stdout()).contains("recommends maven' as root?");
    assertThat(scratch.resolve("elevated").toFile().exists()).isEqualTo(usesRoot);
    assertThat(cache().resolve("maven").toFile().exists()).isEqualTo(!usesRoot);
  }

  @Test
  void dnfInstallsWithConsentFromTheEnvironment() {
    bash("""
    stub path/id 'echo 0'
    stub path/dnf 'case $* in *repoquery*) echo 25.0.1 ;; *) echo "$*" >installed; mkdir -p root/opt; cp -r tools/jdk root/opt ;; esac'
    variables=LUMEO_INSTALL_PACKAGES=yes setup jdk
    """)
        .expectSuccess();

    assertThat(scratch.resolve("installed"))
        .hasContent("install --assumeyes java-25-openjdk-devel");
  }

  @Test
  void mavenAndNpmTrustTheCertificateAuthoritiesOfTheMachine() {
    var trusted =
        bash(
            """
                openssl req -x509 -newkey ed25519 -nodes -keyout key -subj /CN=proxy -out proxy.pem
                cat /etc/ssl/certs/ca-certificates.crt proxy.pem >bundle
                mkdir -p $cache; ln -s "$JAVA_HOME" $cache/jdk
                eval "$(variables='SSL_CERT_FILE=bundle LUMEO_MIRROR=mirror' setup jdk node | grep -v PATH=)"
            test "$NODE_EXTRA_CA_CERTS" = bundle
                store=${MAVEN_OPTS#*trustStore=}
                "$JAVA_HOME/bin/keytool" -list -v -keystore $store -storepass changeit
            """);

    assertThat(trusted.expectSuccess().stdout()).contains("Owner: CN=proxy");
  }

  private Path cache() {
    return scratch.resolve("home/.cache/lumeo/toolchain");
  }

  private ExternalTool.Result bash(String script) {
    return ExternalTool.named("bash")
        .with("ROOT", RepositoryPaths.root().toString())
        .with("JAVA_HOME", System.getProperty("java.home"))
        .run("-ec", PRELUDE + script, scratch);
  }
}

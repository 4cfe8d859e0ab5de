package io.lumeo.compatibility.replica;

import io.lumeo.compatibility.DocPageRunner;
import io.lumeo.compatibility.ExecutableDocPage;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.rig.PrivateSamba;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/// Runs the pages that need a second machine. One plays both, under the names `office` and `nas2`,
/// and reaches itself over SSH. Needs root.
@Tag("docs")
@Tag("cli")
@Tag("service")
public class ReplicaPagesIT {
  /// The pages, below `docs`.
  public static final List<String> PAGES =
      List.of("how-to/replicas.md", "tutorials/office-share.md");

  private static final String TWO_NAMES =
      """
      mkdir -p home/.ssh
      echo '127.0.0.1 localhost office nas2' >/etc/hosts
      ('%s' "$PWD/site" >sshd.log 2>&1 &)
      until [ -e site/sshd.pid ]; do sleep 0.1; done
      export HOME=$PWD/home PATH=$PWD/site/bin:$PATH
      ln -s "$PWD/site/authorized_keys" home/.ssh/
      cp site/sender.pub office.pub
      # No hour begins during the test, so no hourly snapshot lacks the deleted file.
      export TZ=UTC
      [ "$(date +%%M)" -lt 30 ] || TZ=Asia/Kolkata
      """
          .formatted(RepositoryPaths.path(Path.of("quality/rig/ssh-site")));

  @TempDir Path scratch;

  @ParameterizedTest
  @FieldSource("PAGES")
  void thePageDoesWhatItSays(String page) throws IOException, InterruptedException {
    var document = ExecutableDocPage.read(RepositoryPaths.path(Path.of("docs", page)));
    var samba = PrivateSamba.START + PrivateSamba.INCLUDE + PrivateSamba.addUser("alice");
    new DocPageRunner(scratch).run(document, samba + TWO_NAMES);
  }
}

package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the properties of a served pool, through REST and through commands.
@Slow
class PropertiesApiTest {
  private static final String SYSTEM = "/api/v1/systems/local";

  @TempDir Path directory;
  private ServerFixture server;

  @BeforeEach
  void serve() throws Exception {
    server = new ServerFixture(directory);
  }

  @AfterEach
  void stop() throws Exception {
    server.close();
  }

  @Test
  void theApiAndTheCommandsSetTheSameProperties() throws Exception {
    var volume = SYSTEM + "/volumes/db";
    ok(
        "POST",
        SYSTEM + "/volumes",
        "{'name':'db','sizeBytes':8388608,'properties':{'quota':4194304,'max-iops':500}}");
    ok("PATCH", volume, "{'properties':{'max-bandwidth':1048576}}");
    assertThat(ok("GET", volume, ""))
        .contains(
            "'tags':[]", "'properties':{'max-bandwidth':1048576,'max-iops':500,'quota':4194304}");

    ok("PATCH", volume, "{'properties':{'quota':'default','max-bandwidth':'2M'}}");
    assertThat(ok("GET", volume + "/properties", ""))
        .contains(
            "'value':0,'text':'none','source':'default'",
            "'value':2097152,'text':'2M','source':'local'");

    assertThat(lumeo("volume set db quota=1M max-iops=none")).contains("max-iops=none", "quota=1M");
    assertThat(lumeo("volume get db"))
        .containsPattern("quota +1M +local")
        .containsPattern("max-iops +none +default");
  }

  @Test
  void aPropertyMayNeedAnAdministrator() throws Exception {
    var pool = SYSTEM + "/pools/pool?dryRun=true";
    var operator = server.join("olga", "operator").whole();
    var refused = server.ask("PATCH", pool, "{\"properties\":{\"reserve-space\":true}}", operator);
    assertThat(refused.status()).isEqualTo(403);
    assertThat(refused.body()).contains("only an administrator can set reserve-space");
    assertThat(
            server.ask("PATCH", pool, "{\"properties\":{\"low-water\":\"1M\"}}", operator).status())
        .isEqualTo(200);
    ok("PATCH", pool, "{'properties':{'reserve-space':true}}");
  }

  @Test
  void theServerStoresAPoolsGrowthWhereItCanBeFollowed() throws Exception {
    var pool = SYSTEM + "/pools/pool";
    assertThat(ok("GET", pool + "/properties", ""))
        .contains("'source':'configuration','rule':'all'");
    var file = new PoolDirectoryConfig(directory).file();
    Files.writeString(file, Files.readString(file).replace("pool: \"*\"", "pool: other"));
    lumeo("config apply");
    ok("PATCH", pool, "{'properties':{'auto-extend':'on'}}");
    assertThat(ok("GET", pool + "/properties", ""))
        .contains("'text':'at:80%,step:20%,max:none','source':'local'");
    ok("PATCH", pool, "{'properties':{'auto-extend':'at:90%,step:1G'}}");
    assertThat(lumeo("pool get auto-extend"))
        .containsPattern("at:90%,step:1G,max:none +configuration");
    assertThat(ok("GET", pool, "")).contains("'auto-extend':'off'");
  }

  private String lumeo(String command) {
    var outcome =
        LumeoInProcess.run(command + " --dir " + directory, directory, ProcessEnvironment.real());
    assertThat(outcome.exitCode()).as(outcome.output()).isZero();
    return outcome.output();
  }

  /// Bodies and replies have single quotes.
  private String ok(String method, String path, String body) throws Exception {
    var reply = server.own(method, path, body.replace('\'', '"'));
    assertThat(reply.status()).as(reply.body()).isEqualTo(200);
    return reply.body().replace('"', '\'');
  }
}

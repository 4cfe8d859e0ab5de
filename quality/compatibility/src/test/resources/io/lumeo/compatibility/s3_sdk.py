"""What S3ClientsIT has the AWS SDK do. Two gateways serve one cluster, one of them over TLS."""

import base64
import contextlib
import datetime
import hashlib
import http.client
import io
import os
import socket
import time
import unittest
import unittest.mock
import urllib.parse
import zlib

import boto3
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config
from botocore.exceptions import ClientError

MIB = 1 << 20


def client(endpoint="HTTP", key=None):
    key_id, secret = os.environ[key].split() if key else (None, None)
    return boto3.client(
        "s3", endpoint_url=os.environ[endpoint], region_name="anywhere",
        aws_access_key_id=key_id, aws_secret_access_key=secret,
        config=Config(signature_version="s3v4", retries={"total_max_attempts": 1}))


s3, tls, operator = client(), client("HTTPS"), client(key="OPERATOR")


def base(digest):
    return base64.b64encode(digest).decode()


def connect():
    return http.client.HTTPConnection(urllib.parse.urlsplit(os.environ["HTTP"]).netloc)


def send(method, url, body=None, headers=None):
    with contextlib.closing(connect()) as connection:
        connection.request(method, url.removeprefix(os.environ["HTTP"]), body, headers or {})
        response = connection.getresponse()
        return response.status, response.read()


def signed(path, body, method="PUT", headers=None):
    request = AWSRequest(method, os.environ["HTTP"] + path, data=body, headers=headers)
    S3SigV4Auth(boto3.Session().get_credentials(), "s3", "anywhere").add_auth(request)
    return dict(request.headers)


def read(bucket, key, **more):
    return tls.get_object(Bucket=bucket, Key=key, **more)["Body"].read()


def keys(bucket):
    return [each["Key"] for each in s3.list_objects_v2(Bucket=bucket).get("Contents", [])]


class S3(unittest.TestCase):
    def refused(self, code, call, **arguments):
        with self.assertRaises(ClientError) as caught:
            call(**arguments)
        self.assertEqual(code, caught.exception.response["Error"]["Code"])

    def test_the_bucket_may_be_in_the_host_name(self):
        gateway = urllib.parse.urlsplit(os.environ["HTTP"])
        domain = f"s3.example.test:{gateway.port}"
        virtual = boto3.client(
            "s3", endpoint_url=f"http://{domain}", region_name="anywhere",
            config=Config(signature_version="s3v4", s3={"addressing_style": "virtual"}))
        resolve = socket.getaddrinfo
        self.enterContext(unittest.mock.patch(
            "socket.getaddrinfo", lambda _, *rest: resolve(gateway.hostname, *rest)))
        at = {"Bucket": "hosted", "Key": "hosted/a b"}
        virtual.create_bucket(Bucket="hosted")
        upload = {**at, "UploadId": virtual.create_multipart_upload(**at)["UploadId"]}
        tag = virtual.upload_part(**upload, PartNumber=1, Body=b"data")["ETag"]
        virtual.complete_multipart_upload(
            **upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": tag}]})
        virtual.copy_object(Bucket="hosted", Key="copy", CopySource=at)
        self.assertEqual(b"data", s3.get_object(**at)["Body"].read())
        listed = virtual.list_objects_v2(Bucket="hosted")["Contents"]
        self.assertEqual(["copy", "hosted/a b"], [each["Key"] for each in listed])
        self.assertIn("hosted", [each["Name"] for each in virtual.list_buckets()["Buckets"]])

        path = virtual.generate_presigned_url("get_object", at).split(f"hosted.{domain}")[1]
        self.assertEqual((200, b"data"), send("GET", path, headers={"Host": f"hosted.{domain}"}))
        self.assertEqual(403, send("GET", path, headers={"Host": f"other.{domain}"})[0])
        self.assertEqual(400, send("GET", path, headers={"Host": f"a..b.{domain}"})[0])

    def test_a_directory_is_a_bucket(self):
        self.assertIn("directory", [each["Name"] for each in s3.list_buckets()["Buckets"]])
        file = s3.get_object(Bucket="directory", Key="file")
        self.assertEqual((b"a file", {"owner": "anna"}), (file["Body"].read(), file["Metadata"]))
        s3.delete_object(Bucket="directory", Key="file")
        s3.put_object(Bucket="directory", Key="object", Body=b"an object", Metadata={"owner": "bo"})

    def test_objects_have_any_name_and_are_listed_in_pages(self):
        s3.create_bucket(Bucket="names")
        names = ["../up", "/lead", "a", "a b+c%2F;d=e&?", "a/", "a//b", "a/b", "z\n<", "\u952e"]
        for name in names:
            s3.put_object(Bucket="names", Key=name, Body=name.encode())
            self.assertEqual(name.encode(), read("names", name))
        for version in "list_objects", "list_objects_v2":
            pages = s3.get_paginator(version).paginate(Bucket="names", Delimiter="/", MaxKeys=1)
            listed = pages.search("[Contents[].Key, CommonPrefixes[].Prefix][]")
            self.assertEqual(["../", "/", "a", names[3], "a/"] + names[7:], list(listed))
        self.refused("BucketNotEmpty", s3.delete_bucket, Bucket="names")
        s3.delete_objects(Bucket="names", Delete={"Objects": [{"Key": name} for name in names]})
        s3.delete_bucket(Bucket="names")
        self.refused("NoSuchBucket", s3.get_object, Bucket="names", Key="a")

    def test_ranges_conditions_copies_and_trailers(self):
        s3.create_bucket(Bucket="plain")
        at = {"Bucket": "plain", "Key": "k"}
        etag = tls.put_object(**at, Body=b"0123456789", ChecksumAlgorithm="CRC32",
                              Metadata={"content-type": "own"}, ContentType="text/plain")["ETag"]
        self.assertEqual('"%s"' % hashlib.md5(b"0123456789").hexdigest(), etag)
        self.assertEqual(b"789", read("plain", "k", Range="bytes=-3", IfMatch=etag))
        self.refused("304", s3.get_object, **at, IfNoneMatch=etag)
        self.refused("PreconditionFailed", s3.get_object, **at, IfMatch="other")
        s3.copy_object(Bucket="plain", Key="copy", CopySource=at)
        copy = s3.head_object(Bucket="plain", Key="copy", ChecksumMode="ENABLED")
        self.assertEqual(
            ("text/plain", {"content-type": "own"}, base(zlib.crc32(b"0123456789").to_bytes(4))),
            (copy["ContentType"], copy["Metadata"], copy["ChecksumCRC32"]))
        once = signed("/plain/k", b"x") | {"If-None-Match": "*"}
        self.assertEqual(412, send("PUT", "/plain/k", b"x", once)[0])
        url = s3.generate_presigned_url("get_object", at)
        self.assertEqual((200, b"0123456789"), send("GET", url))
        self.assertEqual(403, send("GET", url.replace("/k?", "/copy?"))[0])

    def test_file_names_and_metadata_need_not_be_ascii(self):
        s3.create_bucket(Bucket="unicode")
        s3.put_object(Bucket="unicode", Key="k", ContentDisposition='attachment; filename="Gr\u00f6\u00dfe.pdf"')
        self.assertEqual("attachment; filename*=UTF-8''Gr%C3%B6%C3%9Fe.pdf",
                         s3.head_object(Bucket="unicode", Key="k")["ContentDisposition"])

    def test_stalled_downloads_hold_up_no_other_request(self):
        s3.create_bucket(Bucket="popular")
        body = os.urandom(MIB)
        s3.put_object(Bucket="popular", Key="k", Body=body)
        url = s3.generate_presigned_url("get_object", {"Bucket": "popular", "Key": "k"})
        with contextlib.ExitStack() as stack:
            responses = []
            for _ in range(40):
                connection = stack.enter_context(contextlib.closing(connect()))
                connection.request("GET", url.removeprefix(os.environ["HTTP"]))
                responses.append(connection.getresponse())
                self.assertEqual(200, responses[-1].status)
            s3.put_object(Bucket="popular", Key="other", Body=b"other")
            self.assertEqual(body, responses[0].read())

    def test_absent_settings_are_not_configured(self):
        self.refused("NoSuchBucket", s3.get_bucket_policy, Bucket="settings")
        s3.create_bucket(Bucket="settings")
        self.refused("NoSuchBucketPolicy", s3.get_bucket_policy, Bucket="settings")
        self.refused("NoSuchTagSet", s3.get_bucket_tagging, Bucket="settings")
        self.refused("NotImplemented", s3.put_bucket_policy, Bucket="settings", Policy="{}")
        self.assertNotIn("LoggingEnabled", s3.get_bucket_logging(Bucket="settings"))

    def test_cors_allows_origins_but_grants_no_access(self):
        def ask(method, url, origin, **headers):
            with contextlib.closing(connect()) as connection:
                connection.request(method, url.removeprefix(os.environ["HTTP"]), None, {"Origin": origin, **headers})
                response = connection.getresponse()
                return response.status, response.getheader("access-control-allow-origin")

        s3.create_bucket(Bucket="cors")
        rules = [{"AllowedOrigins": ["https://*.example.test"], "AllowedMethods": ["PUT"], "AllowedHeaders": ["content-*"]}]
        s3.put_bucket_cors(Bucket="cors", CORSConfiguration={"CORSRules": rules})
        self.assertEqual(rules, tls.get_bucket_cors(Bucket="cors")["CORSRules"])
        url, page = s3.generate_presigned_url("put_object", {"Bucket": "cors", "Key": "k"}), "https://a.example.test"
        put = {"Access-Control-Request-Method": "PUT", "Access-Control-Request-Headers": "Content-Type"}
        self.assertEqual((200, page), ask("OPTIONS", url, page, **put))
        self.assertEqual((403, None), ask("OPTIONS", url, page + ".evil.test", **put))
        self.assertEqual((403, None), ask("OPTIONS", url, page, **put | {"Access-Control-Request-Headers": "range"}))
        self.assertEqual((200, page), ask("PUT", url, page))
        self.assertEqual((403, page), ask("PUT", "/cors/k", page))
        s3.delete_object(Bucket="cors", Key="k")
        s3.delete_bucket(Bucket="cors")
        s3.create_bucket(Bucket="cors")
        self.refused("NoSuchCORSConfiguration", s3.get_bucket_cors, Bucket="cors")

    def test_nothing_is_stored_that_is_not_as_was_said(self):
        s3.create_bucket(Bucket="proved")
        at = {"Bucket": "proved", "Key": "k", "Body": b"bytes"}
        self.refused("BadDigest", s3.put_object, **at, ContentMD5=base(bytes(16)))
        self.refused("BadDigest", s3.put_object, **at, ChecksumSHA256=base(bytes(32)))
        self.refused("NotImplemented", s3.put_object, **at, ServerSideEncryption="AES256")
        self.refused("InvalidRequest", s3.put_object_legal_hold,
                     Bucket="proved", Key="k", LegalHold={"Status": "ON"})
        headers = signed("/proved/k", b"bytes")
        self.assertIn(b"SHA256Mismatch", send("PUT", "/proved/k", b"other", headers)[1])
        self.assertEqual(403, send("PUT", "/proved/k", b"bytes")[0])
        url = s3.generate_presigned_url("put_object", {"Bucket": "proved", "Key": "k"})
        for chunks in b"7fffffff\r\n", b"1" * 99, b"1\r\na\r\n0\r\nendless":
            self.assertIn(b"InvalidRequest",
                          send("PUT", url, chunks, {"Transfer-Encoding": "chunked"})[1])
        with contextlib.closing(connect()) as cut:
            cut.request("PUT", url.removeprefix(os.environ["HTTP"]), b"by", {"Content-Length": 5})
            cut.sock.shutdown(1)
            self.assertIn(b"IncompleteBody", cut.getresponse().read())
        self.assertEqual([], keys("proved"))

    def test_parts_go_to_any_gateway(self):
        s3.create_bucket(Bucket="parts")
        first = os.urandom(5 * MIB)
        s3.put_object(Bucket="parts", Key="source", Body=b"0123456789")
        at = {"Bucket": "parts", "Key": "k"}
        at["UploadId"] = s3.create_multipart_upload(**at, ChecksumAlgorithm="SHA1")["UploadId"]
        tls.upload_part(**at, PartNumber=1, Body=io.BytesIO(first), ChecksumAlgorithm="SHA1")
        copied = s3.upload_part_copy(**at, PartNumber=3, CopySource="parts/source",
                                     CopySourceRange="bytes=2-4")["CopyPartResult"]
        self.assertEqual(base(hashlib.sha1(b"234").digest()), copied["ChecksumSHA1"])
        self.assertEqual(["source"], keys("parts"))
        self.assertEqual("k", s3.list_multipart_uploads(Bucket="parts")["Uploads"][0]["Key"])
        self.refused("NoSuchUpload", operator.abort_multipart_upload, **at | {"Bucket": "own"})
        abort, begun = "/parts/k?uploadId=" + at["UploadId"], {"x-amz-if-match-initiated-time": "0"}
        self.assertEqual(501, send("DELETE", abort, b"", signed(abort, b"", "DELETE", begun))[0])
        parts = [{name: part[name] for name in ("PartNumber", "ETag", "ChecksumSHA1")}
                 for part in s3.list_parts(**at)["Parts"]]
        sums = hashlib.sha1(first).digest() + hashlib.sha1(b"234").digest()
        for named in parts + parts[-1:], parts:
            done = s3.complete_multipart_upload(**at, MultipartUpload={"Parts": named})
            self.assertEqual(base(hashlib.sha1(sums).digest()) + "-2", done["ChecksumSHA1"])
        self.assertTrue(read("parts", "k") == first + b"234")
        last = s3.get_object(Bucket="parts", Key="k", PartNumber=2)
        self.assertEqual((2, b"234"), (last["PartsCount"], last["Body"].read()))
        self.refused("InvalidPart", s3.get_object, Bucket="parts", Key="k", PartNumber=3)

    def test_what_only_a_newer_sdk_can_ask(self):
        def ask(method, path, headers=None):
            return send(method, path, b"", signed(path, b"", method, headers))

        for bucket in "newer-a", "newer-b":
            s3.create_bucket(Bucket=bucket)
        page = "/?max-buckets=1&prefix=newer"
        self.assertIn(b"<ContinuationToken>newer-a<", ask("GET", page)[1])
        self.assertNotRegex(ask("GET", page + "&continuation-token=newer-a")[1], b"newer-a|Token")
        for method, header, value, status in (
                ("PUT", "If-Match", "*", 404), ("PUT", "If-None-Match", "other", 200),
                ("PUT", "If-None-Match", hashlib.md5().hexdigest(), 412),
                ("PUT", "x-amz-if-match-size", "1", 501),
                ("PUT", "If-Match", "*", 200), ("DELETE", "x-amz-if-match-size", "1", 412),
                ("DELETE", "x-amz-if-match-last-modified-time", "Thu, 01 Jan 2015 00:00:00 GMT", 412),
                ("DELETE", "x-amz-if-match-size", "0", 204), ("DELETE", "If-Match", "other", 204)):
            self.assertEqual(status, ask(method, "/newer-a/k", {header: value})[0], (header, value))

    def test_a_bucket_takes_its_uploads_with_it(self):
        s3.create_bucket(Bucket="brief")
        s3.create_multipart_upload(Bucket="brief", Key="k")
        s3.delete_bucket(Bucket="brief")
        s3.create_bucket(Bucket="brief")
        self.assertNotIn("Uploads", s3.list_multipart_uploads(Bucket="brief"))

    def test_only_the_null_version_is_replaced_and_only_while_suspended(self):
        def versioning(status):
            s3.put_bucket_versioning(Bucket="nulls", VersioningConfiguration={"Status": status})
            self.assertEqual(status, tls.get_bucket_versioning(Bucket="nulls")["Status"])

        def listed():
            pages = s3.get_paginator("list_object_versions").paginate(Bucket="nulls", MaxKeys=1)
            return list(pages.search("[Versions, DeleteMarkers][][].VersionId"))

        s3.create_bucket(Bucket="nulls")
        at = {"Bucket": "nulls", "Key": "k"}
        s3.put_object(**at, Body=b"before")
        s3.put_object(Bucket="nulls", Key="k2")
        versioning("Enabled")
        send("DELETE", "/nulls/none", b"", signed("/nulls/none", b"", "DELETE", {"If-Match": "*"}))
        kept = s3.put_object(**at, Body=b"kept")["VersionId"]
        self.assertEqual(b"before", read("nulls", "k", VersionId="null"))
        versioning("Suspended")
        self.assertEqual("null", s3.delete_object(**at)["VersionId"])
        self.assertNotIn("VersionId", s3.copy_object(**at, CopySource="nulls/k2"))
        upload = at | {"UploadId": s3.create_multipart_upload(**at)["UploadId"]}
        part = {"PartNumber": 1, "ETag": s3.upload_part(**upload, PartNumber=1, Body=b"p")["ETag"]}
        done = s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": [part]})
        self.assertNotIn("VersionId", done)
        self.assertNotIn("VersionId", tls.put_object(**at, Body=b"meanwhile"))
        self.assertEqual(["null", kept, "null"], listed())
        versioning("Enabled")
        later = s3.put_object(**at, Body=b"later")["VersionId"]
        self.assertEqual(b"meanwhile", read("nulls", "k", VersionId="null"))
        null = {"Objects": [{"Key": "k", "VersionId": "null"}]}
        s3.delete_objects(Bucket="nulls", Delete=null)
        self.assertEqual([later, kept, "null"], listed())

    def test_an_operator_cannot_destroy_versions(self):
        operator.create_bucket(Bucket="own")
        enabled = {"Bucket": "own", "VersioningConfiguration": {"Status": "Enabled"}}
        self.refused("AccessDenied", operator.put_bucket_versioning, **enabled)
        s3.put_bucket_versioning(**enabled)
        at = {"Bucket": "own", "Key": "k"}
        old, new = (operator.put_object(**at, Body=body)["VersionId"] for body in (b"1", b"2"))
        operator.delete_objects(Bucket="own", Delete={"Objects": [{"Key": "batch", "VersionId": old}]})
        marker = operator.delete_object(**at)["VersionId"]
        self.refused("NoSuchKey", s3.get_object, **at)
        self.refused("AccessDenied", operator.delete_object, **at, VersionId=old)
        self.refused("NoSuchVersion", s3.get_object, Bucket="own", Key="other", VersionId=old)
        pages = s3.get_paginator("list_object_versions").paginate(Bucket="own", MaxKeys=1)
        listed = pages.search("[Versions, DeleteMarkers][][].VersionId")
        self.assertEqual([marker, new, old], list(listed))
        self.assertEqual(b"1", read("own", "k", VersionId=old))
        s3.delete_object(**at, VersionId=marker)
        self.assertEqual(b"2", read("own", "k"))

    def test_an_operator_can_only_add_protection(self):
        def retention(mode, days):
            return {"Mode": mode, "RetainUntilDate": now + datetime.timedelta(days=days)}

        now = datetime.datetime.now(datetime.timezone.utc)
        bucket = {"Bucket": "locked"}
        at = {**bucket, "Key": "k"}
        bypass = {"BypassGovernanceRetention": True}
        config = {"ObjectLockEnabled": "Enabled",
                  "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 2}}}
        rules = {"Rules": [{"Status": "Enabled", "Filter": {}, "Expiration": {"Days": 1}}]}
        self.refused("AccessDenied", operator.create_bucket, **bucket,
                     ObjectLockEnabledForBucket=True)
        s3.create_bucket(**bucket, ObjectLockEnabledForBucket=True)
        s3.put_object_lock_configuration(**bucket, ObjectLockConfiguration=config)
        old = {**at, "VersionId": operator.put_object(**at, Body=b"backup")["VersionId"]}
        self.assertEqual("GOVERNANCE", tls.head_object(**at)["ObjectLockMode"])
        operator.put_object_retention(**at, Retention=retention("GOVERNANCE", 3))
        operator.put_object_legal_hold(**at, LegalHold={"Status": "ON"})
        operator.delete_object(**at)

        for call, arguments in [
            (operator.delete_object, {**old, **bypass}),
            (operator.put_object_retention, {**old, **bypass, "Retention": {}}),
            (operator.put_object_retention,
             {**old, **bypass, "Retention": retention("GOVERNANCE", 1)}),
            (operator.put_object_legal_hold, {**old, "LegalHold": {"Status": "OFF"}}),
            (operator.put_object_tagging, {**old, "Tagging": {"TagSet": []}}),
            (operator.put_object_lock_configuration, {**bucket, "ObjectLockConfiguration": config}),
            (operator.put_bucket_lifecycle_configuration,
             {**bucket, "LifecycleConfiguration": rules}),
            (operator.delete_bucket_lifecycle, bucket),
            (operator.put_bucket_versioning,
             {**bucket, "VersioningConfiguration": {"Status": "Suspended"}}),
            (s3.delete_object, {**old, **bypass}),
        ]:
            self.refused("AccessDenied", call, **arguments)
        self.refused("BucketNotEmpty", s3.delete_bucket, **bucket)
        self.assertEqual(b"backup", read("locked", "k", VersionId=old["VersionId"]))

        s3.put_object_legal_hold(**old, LegalHold={"Status": "OFF"})
        s3.put_object_retention(**old, **bypass, Retention={})
        s3.delete_object(**old)

    def test_a_copy_inherits_tags_but_no_lock(self):
        def tags(key):
            found = s3.get_object_tagging(Bucket="tagged", Key=key)["TagSet"]
            return {tag["Key"]: tag["Value"] for tag in found}

        s3.create_bucket(Bucket="tagged", ObjectLockEnabledForBucket=True)
        s3.put_object(Bucket="tagged", Key="k", Tagging="a%20b=%C3%A4",
                      ObjectLockLegalHoldStatus="ON")
        copy = {"Bucket": "tagged", "CopySource": "tagged/k"}
        s3.copy_object(**copy, Key="same", MetadataDirective="REPLACE", Tagging="ignored=1")
        s3.copy_object(**copy, Key="other", TaggingDirective="REPLACE", Tagging="c=d")
        self.assertEqual(({"a b": "\u00e4"}, {"c": "d"}), (tags("same"), tags("other")))
        head = s3.head_object(Bucket="tagged", Key="other")
        self.assertEqual({}, head["Metadata"])
        self.assertNotIn("ObjectLockLegalHoldStatus", head)

    def test_a_key_stays_inside_its_limits(self):
        s3.create_bucket(Bucket="shared")
        theirs = {"Bucket": "shared", "Key": "host2/k"}
        s3.put_object(**theirs, Body=b"theirs")
        operator.put_object(Bucket="shared", Key="host1/../host2/k", Body=b"mine")
        for call in operator.get_object, operator.put_object, operator.delete_object:
            self.refused("AccessDenied", call, **theirs)
        self.refused("AccessDenied", operator.copy_object,
                     Bucket="shared", Key="host1/k", CopySource=theirs)
        self.refused("AccessDenied", operator.list_objects_v2, Bucket="shared", Prefix="host")
        self.refused("AccessDenied", operator.create_bucket, Bucket="own-too")
        many = operator.delete_objects(Bucket="shared", Delete={"Objects": [{"Key": "host2/k"}]})
        self.assertEqual("AccessDenied", many["Errors"][0]["Code"])
        self.assertLessEqual({each["Name"] for each in operator.list_buckets()["Buckets"]},
                             {"shared", "own", "locked"})
        viewer = client(key="VIEWER")
        self.refused("AccessDenied", viewer.delete_object, **theirs)
        self.assertEqual(b"theirs", viewer.get_object(**theirs)["Body"].read())
        self.refused("InvalidAccessKeyId", client(key="REVOKED").list_buckets)
        self.refused("InvalidAccessKeyId", client(key="SUSPENDED").list_buckets)
        expired = client(key="EXPIRED")
        with self.assertRaisesRegex(ClientError, "InvalidAccessKeyId"):
            while expired.list_buckets():
                time.sleep(0.1)


unittest.main()

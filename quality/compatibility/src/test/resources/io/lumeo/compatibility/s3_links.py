"""Links, public prefixes and the quota of the bucket 'site', as S3ClientsIT has set them up."""
import os
import subprocess
import unittest

import boto3
import requests
from botocore.exceptions import ClientError

ENDPOINT = os.environ["HTTP"]
S3 = boto3.client("s3", endpoint_url=ENDPOINT, region_name="us-east-1")
KEY = "a b+c/ü?&=%.txt"


def status(method, url, **options):
    return requests.request(method, url, timeout=120, **options).status_code


def link(operation, seconds=600, **parameters):
    url = S3.generate_presigned_url(operation, {"Bucket": "site", **parameters}, ExpiresIn=seconds)
    assert "AWSAccessKeyId=" in url, "boto3 no longer defaults to Signature Version 2"
    return url


class Links(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        for key in KEY, "public/logo", "publication":
            S3.put_object(Bucket="site", Key=key, Body=b"content")

    def test_default_links_download(self):
        response = requests.get(link("get_object", Key=KEY, ResponseContentDisposition='attachment; filename="a b"'), timeout=120)
        self.assertEqual((b"content", 'attachment; filename="a b"'), (response.content, response.headers["content-disposition"]))
        host = ENDPOINT.removeprefix("http://")
        url = subprocess.check_output(
            ["s3cmd", "--config=/dev/null", "--no-ssl", "--host=" + host, "--host-bucket=" + host, "signurl", "s3://site/" + KEY, "+600"],
            text=True).strip()
        self.assertEqual(b"content", requests.get(url, timeout=120).content)

    def test_default_links_upload(self):
        url = link("put_object", Key="up", ContentType="text/plain", Metadata={"owner": "ann"})
        self.assertEqual(403, status("PUT", url, data=b"x", headers={"content-type": "text/html"}))
        self.assertEqual(403, status("PUT", url, headers={"x-amz-copy-source": "site/publication"}))
        self.assertEqual(200, status("PUT", url, data=b"x", headers={"content-type": "text/plain"}))
        self.assertEqual({"owner": "ann"}, S3.head_object(Bucket="site", Key="up")["Metadata"])

    def test_a_link_allows_nothing_else(self):
        url = link("get_object", Key="publication")
        self.assertEqual(403, status("DELETE", url))
        for changed in url + "&retention", url + "&versionId=1", url.replace("publication", "up"), url.replace("Expires=", "Expires=1"):
            self.assertEqual(403, status("GET", changed), changed)
        two = link("get_object", Key="publication", ResponseContentLanguage="en", ResponseContentType="text")
        self.assertEqual(403, status("GET", two.replace("&response-content-type=", "%26response-content-type%3D")))
        self.assertEqual(403, status("GET", link("get_object", -600, Key="publication")))

    def test_anyone_downloads_public_objects_and_nothing_else(self):
        self.assertEqual(b"con", requests.get(ENDPOINT + "/site/public/logo", headers={"range": "bytes=0-2"}, timeout=120).content)
        self.assertEqual(404, status("HEAD", ENDPOINT + "/site/public/missing"))
        for path in ("/", "/site", "/site?prefix=public/", "/site/publication", "/missing/public/logo", "/site/public/logo?tagging",
                     "/site/public/logo?versionId=null", "/site/public/logo?response-content-type=text/html"):
            self.assertEqual(403, status("GET", ENDPOINT + path), path)
        for method in "PUT", "DELETE":
            self.assertEqual(403, status(method, ENDPOINT + "/site/public/logo"))

    def test_deleting_makes_space_under_the_quota(self):
        S3.put_object(Bucket="site", Key="first", Body=bytes(60_000))
        with self.assertRaisesRegex(ClientError, "quota of bucket 'site' is exceeded"):
            S3.put_object(Bucket="site", Key="second", Body=bytes(60_000))
        S3.delete_object(Bucket="site", Key="first")
        S3.put_object(Bucket="site", Key="second", Body=bytes(60_000))


unittest.main()

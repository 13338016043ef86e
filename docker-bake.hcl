# Settings for publishing the images; see docs/internals/releasing.md. The targets are generated from images/ by
# `node tools/image-builder/dist/main.js bake`.

variable "REGISTRY" {
  # Include the trailing slash, as in "registry.example.com/". The default fails rather than push to Docker Hub.
  default = "127.0.0.1:1/"
}

variable "SOURCE_DATE_EPOCH" {
  # The timestamp of all files in the images, in seconds since the Unix epoch. It makes builds reproducible.
  default = "0"
}

target "_image" {
  args      = { SOURCE_DATE_EPOCH = SOURCE_DATE_EPOCH }
  platforms = ["linux/amd64", "linux/arm64"]
  attest    = ["type=sbom", "type=provenance,mode=max"]
  output    = ["type=image,push=true,rewrite-timestamp=true"]
}

// Real sound and video, which Chromium records from its fake microphone and camera.

/** `kind` is `audio` or `video`. The result is an MP4 file. */
export async function recordIn(page, kind) {
  const record = async (kind) => {
    const stream = await navigator.mediaDevices.getUserMedia({ [kind]: true });
    const recorder = new MediaRecorder(stream, { mimeType: `${kind}/mp4`, videoKeyFrameIntervalCount: 5 });
    const parts = [];
    recorder.ondataavailable = ({ data }) => parts.push(data) && new Blob(parts).size > 8000 && recorder.stop();
    recorder.start(100);
    await new Promise((done) => (recorder.onstop = done));
    for (const track of stream.getTracks()) track.stop();
    return [...new Uint8Array(await new Blob(parts).arrayBuffer())];
  };
  return Buffer.from(await page.evaluate(record, kind));
}

// Creates a Hermes runtime with the global `host`, and runs the script that arrives in the first frame.
//
// Frames arrive on descriptor 3 and leave on descriptor 4. Each has a length of four bytes, followed by its content.
#include <hermes/hermes.h>
#include <jni.h>
#include <time.h>
#include <unistd.h>

using namespace facebook;

namespace
{
constexpr int INPUT = 3;
constexpr int OUTPUT = 4;

// Ends the process once the test has closed its end of the pipe.
template <typename Call, typename Byte> void transfer(Call call, int pipe, Byte *bytes, size_t size)
{
    for (size_t done = 0; done < size;) {
        ssize_t count = call(pipe, bytes + done, size - done);
        if (count <= 0) {
            _exit(0);
        }
        done += count;
    }
}

std::string readFrame()
{
    uint32_t size = 0;
    transfer(read, INPUT, reinterpret_cast<char *>(&size), sizeof size);
    std::string content(size, '\0');
    transfer(read, INPUT, content.data(), size);
    return content;
}

void writeFrame(const std::string &content)
{
    uint32_t size = content.size();
    std::string frame = std::string(reinterpret_cast<char *>(&size), sizeof size) + content;
    transfer(write, OUTPUT, frame.data(), frame.size());
}

struct ReceivedBytes : jsi::MutableBuffer {
    std::string content = readFrame();

    size_t size() const override
    {
        return content.size();
    }
    uint8_t *data() override
    {
        return reinterpret_cast<uint8_t *>(content.data());
    }
};

// Returns the content of a string or an ArrayBuffer.
std::string contentOf(jsi::Runtime &runtime, const jsi::Value &value)
{
    if (value.isString()) {
        return value.getString(runtime).utf8(runtime);
    }
    auto buffer = value.getObject(runtime).getArrayBuffer(runtime);
    return std::string(reinterpret_cast<char *>(buffer.data(runtime)), buffer.size(runtime));
}

double threadCpuMs()
{
    timespec time;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return time.tv_sec * 1e3 + time.tv_nsec / 1e6;
}
} // namespace

extern "C" void runHermes(JNIEnv *java, jclass hostClass)
{
    auto config = ::hermes::vm::RuntimeConfig::Builder().withMicrotaskQueue(true).withES6BlockScoping(true).build();
    auto owner = facebook::hermes::makeHermesRuntime(config);
    jsi::Runtime &runtime = *owner;
    jsi::Object host(runtime);
    auto define = [&](const char *name, auto body) {
        auto call = [body](auto &, auto &, const jsi::Value *arguments, size_t) { return jsi::Value(body(arguments)); };
        auto id = jsi::PropNameID::forAscii(runtime, name);
        host.setProperty(runtime, id, jsi::Function::createFromHostFunction(runtime, id, 0, call));
    };
    auto evaluate = [&](std::string code) {
        return runtime.evaluateJavaScript(std::make_shared<jsi::StringBuffer>(std::move(code)), "bench");
    };

    define("readText", [&](auto) { return jsi::String::createFromUtf8(runtime, readFrame()); });
    define("readBytes", [&](auto) { return jsi::ArrayBuffer(runtime, std::make_shared<ReceivedBytes>()); });
    define("write", [&](auto arguments) {
        writeFrame(contentOf(runtime, arguments[0]));
        return nullptr;
    });
    define("runBytecode", [&](auto arguments) { return evaluate(contentOf(runtime, arguments[0])); });
    define("runMicrotasks", [&](auto) { return runtime.drainMicrotasks(); });
    define("threadCpuMs", [](auto) { return threadCpuMs(); });
    define("setTimeZone", [&](auto arguments) {
        jmethodID method = java->GetStaticMethodID(hostClass, "setTimeZone", "(Ljava/lang/String;)V");
        java->CallStaticVoidMethod(hostClass, method, java->NewStringUTF(contentOf(runtime, arguments[0]).c_str()));
        return nullptr;
    });
    runtime.global().setProperty(runtime, "host", host);
    evaluate(readFrame());
}

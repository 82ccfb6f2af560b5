// Your own grpc++ service in front of a replicated state machine. Run one in each node.
#include <grpcpp/grpcpp.h>

#include <chrono>
#include <iostream>
#include <string>

#include "bank.grpc.pb.h"
#include "examples/machines/accounts.hpp"
#include "synod/service.hpp"

class bank_service final : public bank::Bank::CallbackService {
 public:
  explicit bank_service(synod::replicated<accounts>& machine) : machine_(machine) {}

  grpc::ServerUnaryReactor* Deposit(grpc::CallbackServerContext* context,
                                    bank::DepositRequest const* request,
                                    bank::Balance* response) override {
    // End before the caller's deadline, so that it learns the outcome.
    auto timeout = (context->deadline() - std::chrono::system_clock::now()) / 10 * 9;
    if (timeout > std::chrono::seconds(10)) timeout = std::chrono::seconds(10);
    auto* const reactor = context->DefaultReactor();
    machine_.within(timeout).submit(deposit{request->account(), request->amount()},
                                    [=](synod::reply<receipt> const& paid) {
                                      // gRPC itself reports UNAVAILABLE when a connection breaks,
                                      // so the code is not enough.
                                      if (paid.not_done())
                                        context->AddTrailingMetadata("outcome", "not-done");
                                      if (paid) response->set_amount(paid->left);
                                      reactor->Finish(status_of(paid));
                                    });
    return reactor;
  }

 private:
  static grpc::Status status_of(synod::reply<receipt> const& paid) {
    if (paid && paid->ok) return grpc::Status::OK;
    if (paid) return {grpc::INVALID_ARGUMENT, "the amount is out of range"};
    if (!paid.not_done()) return {grpc::UNKNOWN, paid.what()};
    switch (paid.status()) {
      case synod::call_status::timed_out:
      case synod::call_status::not_running: return {grpc::UNAVAILABLE, paid.what()};
      case synod::call_status::overloaded: return {grpc::RESOURCE_EXHAUSTED, paid.what()};
      default: return {grpc::FAILED_PRECONDITION, paid.what()};
    }
  }

  synod::replicated<accounts>& machine_;
};

// The caller needs only the generated stub.
std::string pay_in(bank::Bank::Stub& stub, int amount) {
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(30));
  bank::DepositRequest request;
  request.set_account("ann");
  request.set_amount(amount);
  bank::Balance balance;
  grpc::Status const status = stub.Deposit(&context, request, &balance);
  if (status.ok()) return std::to_string(balance.amount());
  if (status.error_code() == grpc::INVALID_ARGUMENT) return "rejected";
  return context.GetServerTrailingMetadata().contains("outcome") ? "not done" : "unknown";
}

int main(int count, char** arguments) try {
  if (count != 2) return std::cerr << "usage: synod-example-grpc NEW_DIRECTORY\n", 2;
  synod::service<accounts> node{{.id = 1, .peers = "1=127.0.0.1:0", .data = arguments[1]}};
  bank_service service{node};
  int port = 0;
  auto const server = grpc::ServerBuilder{}
                          .AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port)
                          .RegisterService(&service)
                          .BuildAndStart();
  if (!server) return 2;

  grpc::ChannelArguments direct;
  direct.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  auto const stub = bank::Bank::NewStub(grpc::CreateCustomChannel(
      "ipv4:127.0.0.1:" + std::to_string(port), grpc::InsecureChannelCredentials(), direct));
  std::string outcomes;
  for (int const amount : {100, -5, 20}) outcomes += pay_in(*stub, amount) + ", ";
  node.stop();
  outcomes += pay_in(*stub, 1);
  server->Shutdown();
  std::cout << outcomes << '\n';
  return outcomes == "100, rejected, 120, not done" ? 0 : 1;
} catch (synod::service_error const& error) {
  std::cerr << error.what() << '\n';
  return 2;
}
